using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Compatibility;

namespace Waverless.Runtime.Managed;

/// <summary>Services shared by all invocations of delegates on a node.</summary>
/// <param name="Scopes">Creates the service scopes of invocations.</param>
/// <param name="Time">Clock of the node.</param>
/// <param name="Deadlines">Pool of cancellation sources for deadlines.</param>
/// <param name="Log">Logger for failures of functions.</param>
/// <param name="Json">JSON options of the host's HTTP endpoints.</param>
internal sealed record ManagedEnvironment(
    IServiceScopeFactory Scopes,
    TimeProvider Time,
    DeadlineSourcePool Deadlines,
    ILogger Log,
    HostJson Json
)
{
    /// <summary>
    /// Whether functions can use database transactions. If true, <see cref="ITransactionScope"/> is a
    /// registered service.
    /// </summary>
    public bool HasTransactions { get; init; }

    /// <summary>
    /// Whether the host has typed function clients. If true, <see cref="Invocations.FunctionCaller"/> is a
    /// registered service.
    /// </summary>
    public bool HasClients { get; init; }

    public Behaviors Behaviors { get; init; } = new();

    /// <summary>Services whose values functions receive from their callers. Null if there are none.</summary>
    public Invocations.CarriedServices? Carried { get; init; }

    /// <summary>
    /// Executes the ASP.NET Core <c>IResult</c> values that functions return.
    /// </summary>
    public HostResults Results { get; init; } = new();

    /// <summary>Functions that are still running after their deadline.</summary>
    public OverdueRuns Overdue { get; } = new(Time, Log);

    /// <summary>
    /// Returns whether the host's services are disposed. If a host is disposed without being stopped,
    /// its services become unavailable while the node still runs functions.
    /// </summary>
    public bool AreServicesDisposed()
    {
        try
        {
            Scopes.CreateScope().Dispose();
            return false;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }
}
