using Waverless.Apps;
using Waverless.Hosting.Api;
using Waverless.Kv;
using Waverless.Timers;

namespace Waverless.Hosting.Views;

/// <summary>The next occurrence of a timer, or a delayed message.</summary>
/// <param name="Partition">Partition that stores the timer or the message.</param>
/// <param name="Function">Name of the function that will run.</param>
/// <param name="Next">Due time.</param>
/// <param name="Kind">One of <see cref="Kinds"/>.</param>
/// <param name="Name">Name of the timer, or position of the message. Null for a declared timer.</param>
internal sealed record UpcomingRun(
    PartitionId Partition,
    string Function,
    DateTimeOffset Next,
    string Kind,
    string? Name
)
{
    public const string Declared = "manifest";
    public const string Named = "code";
    public const string Message = "message";

    /// <summary>A pause, a timeout or the delayed start of a workflow.</summary>
    public const string Workflow = "workflow";

    public static IReadOnlyList<string> Kinds { get; } = [Declared, Named, Message, Workflow];

    /// <summary>Schedule of the timer. Null for a message.</summary>
    public string? Schedule { get; init; }

    /// <summary>The timer. Null for a message.</summary>
    public TimerState? Timer { get; init; }

    /// <summary>The tenant in normal form. Null if there is none.</summary>
    public string? Tenant { get; init; }

    public FunctionAddress Address => new(Partition.App, Function);

    /// <summary>Unique id. Ids sort by due time.</summary>
    public string Id { get; } = $"{Timestamp.Utc(Next).Text}/{Partition}/{Function}/{Kind}/{Name}";
}
