using System.Globalization;
using System.Text;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Purpose of a message to a workflow. The names are part of the disk format.</summary>
internal enum WorkflowInputKind
{
    /// <summary>Starts the workflow. The payload is its input.</summary>
    Start,

    /// <summary>Creates the status of a workflow whose start is delayed.</summary>
    Announce,

    /// <summary>Response of a called function or child workflow.</summary>
    Result,

    /// <summary>Final error of a called function or child workflow.</summary>
    Failure,

    /// <summary>Event that the workflow can wait for.</summary>
    Event,

    /// <summary>End of a pause or of a timeout.</summary>
    Timer,

    /// <summary>Continues the workflow without new input.</summary>
    Wake,

    /// <summary>Cancels the workflow.</summary>
    Cancel,

    /// <summary>Ends the workflow without running its code.</summary>
    Terminate,

    /// <summary>Runs the workflow again from one of its steps.</summary>
    Rewind,

    /// <summary>
    /// Checks again whether the code of a stopped workflow matches its history, and resumes the
    /// workflow if so. <c>Step</c> contains the number of earlier rechecks.
    /// </summary>
    Recheck,

    /// <summary>Lets the pointer to an ended workflow expire. <c>Step</c> is its creation time.</summary>
    Release,
}

/// <summary>
/// Describes a message to a workflow. The description is stored as text in
/// <see cref="EventRecord.Key"/>: the line <c>flow</c>, followed by one line per property.
/// </summary>
/// <param name="Kind">Purpose of the message.</param>
/// <param name="Step">
/// Number of the step that the message belongs to. 0 if there is none. A delayed start and its announcement
/// store the creation time of their workflow here, in Unix milliseconds. So can a termination or a wake.
/// </param>
/// <param name="Name">Name of the event. Empty if there is none.</param>
/// <param name="Type">
/// Extra data, or null if there is none. A response stores its media type, status and headers here. A
/// message that starts a workflow stores its <see cref="ReplyAddress"/>, and a failure its stack trace.
/// See also <see cref="SenderKey"/>, <see cref="WithEvent"/> and <see cref="RetryFrom"/>.
/// </param>
internal sealed record WorkflowInput(
    WorkflowInputKind Kind,
    long Step = 0,
    string Name = "",
    string? Type = null
)
{
    /// <summary>Type of a restart that replaces only a cancelled or terminated run.</summary>
    public const string IfStopped = "stopped";

    private const string EventPrefix = "event/";
    private const char Separator = '\n';
    private const int Lines = 5;

    /// <summary>Whether the message can create a workflow.</summary>
    public bool IsStart => Kind is WorkflowInputKind.Start or WorkflowInputKind.Announce;

    public bool IsRequest => Kind == WorkflowInputKind.Event && RequestEvent.IsName(Name);

    /// <summary>Whether the message is a cancellation or termination.</summary>
    public bool Stops => Kind is WorkflowInputKind.Cancel or WorkflowInputKind.Terminate;

    /// <summary>Partition key that the receiver of an event or stop must have. Null for any.</summary>
    public string? SenderKey => Stops || Kind == WorkflowInputKind.Event ? Type : null;

    /// <summary>Whether the message replaces a workflow that has ended.</summary>
    public bool Restarts =>
        this
            is { Kind: WorkflowInputKind.Start, Name: "again" }
                or { Kind: WorkflowInputKind.Announce, Name: not "" };

    /// <summary>Whether the message is a restart with an event for the open or the new run.</summary>
    public bool CarriesEvent =>
        Restarts && Type?.StartsWith(EventPrefix, StringComparison.Ordinal) == true;

    /// <summary>Creates a retry, with the steps that an operator has named as undone.</summary>
    public static WorkflowInput RetryFrom(long step, IEnumerable<long> undone) =>
        new(WorkflowInputKind.Rewind, step, Type: string.Join(',', undone));

    public HashSet<long> ReadUndone() =>
        [
            .. (Type?.Split(',') ?? []).Select(step =>
                long.Parse(step, CultureInfo.InvariantCulture)
            ),
        ];

    /// <summary>Adds an event to a restart.</summary>
    public WorkflowInput WithEvent(string name, ReadOnlySpan<byte> data) =>
        this with
        {
            Type = $"{EventPrefix}{name}{Separator}{Convert.ToBase64String(data)}",
        };

    public (string Name, byte[] Data) ReadEvent()
    {
        var end = Type!.IndexOf(Separator, StringComparison.Ordinal);
        return (Type[EventPrefix.Length..end], Convert.FromBase64String(Type[(end + 1)..]));
    }

    /// <summary>Returns whether an event's key describes a message to a workflow.</summary>
    public static bool IsIn(ReadOnlySpan<byte> key) => EventHeaders.Has(key, EventTraits.Addressed);

    /// <summary>Returns <see cref="IsStart"/> for an event's key.</summary>
    public static bool IsStartIn(ReadOnlySpan<byte> key) =>
        EventHeaders.Has(key, EventTraits.Starts);

    /// <summary>
    /// Parses a <see cref="WorkflowInput"/> from an event's key. Returns null if the event is not a
    /// message to a workflow.
    /// </summary>
    public static WorkflowInput? Of(EventRecord? record) =>
        record is { Kind: EventKind.Message } && IsIn(record.Key.Span)
            ? Decode(record.Key.Span)
            : null;

    public static WorkflowInput? Decode(ReadOnlySpan<byte> key)
    {
        var lines = Encoding.UTF8.GetString(key).Split(Separator, Lines);
        return
            lines.Length == Lines
            && Enum.TryParse<WorkflowInputKind>(lines[1], out var kind)
            && long.TryParse(lines[2], CultureInfo.InvariantCulture, out var step)
            ? new WorkflowInput(kind, step, lines[3], lines[4].Length == 0 ? null : lines[4])
            : null;
    }

    /// <summary>
    /// Returns the id under which <see cref="JobRuns"/> reports the progress of a workflow.
    /// </summary>
    public static JobId SignalOf(string function, string id, PartitionId home) =>
        new($"{function}/{id}", home);

    /// <summary>The workflow that has sent a start. Null if the start has another sender.</summary>
    public ReplyAddress? Parent =>
        Type is { } text ? ReplyAddress.Decode(Encoding.UTF8.GetBytes(text)) : null;

    public byte[] Encode() => EventHeaders.ForReceiver(Kind.ToString(), Step, Name, Type);
}
