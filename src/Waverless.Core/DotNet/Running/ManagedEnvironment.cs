using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Entities.Maintenance;
using Waverless.Invocations;
using Waverless.Runtime.Managed.Rules;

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

    /// <summary>The functions that receive messages from other systems.</summary>
    public SourceTarget[] SourceTargets { get; init; } = [];

    /// <summary>The entity types of the apps. Null without a host.</summary>
    public EntityCatalog? Entities { get; init; }

    /// <summary>Hides the <c>TransactionScope</c> of a local caller. Null if the host has no SQL.</summary>
    public AmbientSuppression? LeaveAmbient { get; init; }

    /// <summary>
    /// Whether the host has typed function clients. If true, <see cref="Invocations.FunctionCaller"/> is a
    /// registered service.
    /// </summary>
    public bool HasClients { get; init; }

    /// <summary>Replaces the contracts that code passes with the host's, for HTTP requests.</summary>
    public HostContracts Contracts { get; } = new(Json);

    public ContextRule Contexts { get; init; } = new();

    /// <summary>Creates a service scope with the carried values of an invocation.</summary>
    public IServiceScope CreateScope(Invocation call)
    {
        var scope = Scopes.CreateScope();
        Contexts.Carried?.Write(scope.ServiceProvider, call.Context.Baggage.Scoped);
        return scope;
    }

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

/// <summary>Registered for each function that a source of messages starts.</summary>
internal sealed record SourceTarget(FunctionAddress Function);
