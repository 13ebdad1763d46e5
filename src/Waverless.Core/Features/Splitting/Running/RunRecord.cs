using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Identifies a run.</summary>
/// <param name="Function">Name of the function that splits.</param>
/// <param name="Name">Name of the run, which a later run can use again.</param>
/// <param name="Token">Text that no other run has.</param>
internal sealed record RunId(string Function, string Name, string Token)
{
    /// <summary>The tenant in normal form. Null if the app has no tenants.</summary>
    public string? Tenant { get; init; }

    /// <summary>Addresses a message to a slot or to the run. Both are in a tenant's partition.</summary>
    public MessageOptions Route(MessageOptions options, string partitionKey) =>
        Tenant is null
            ? options with
            {
                PartitionKey = partitionKey,
            }
            : options with
            {
                PartitionKey = PartitionKeyText.Display(Tenant),
                FairnessKey = null,
            };
}

/// <summary>One function of a run, as it was declared when the run began.</summary>
/// <param name="Function">Name of the function.</param>
/// <param name="Total">Number of its tasks. Null while the input is arriving.</param>
/// <param name="Output">Pattern of the keys for its responses. Null if they are not stored.</param>
/// <param name="Done">Number of tasks that have committed.</param>
internal sealed record RunStep(
    string Function,
    int? Total = null,
    string? Output = null,
    int Done = 0
);

/// <summary>How a run keeps its data. The values are part of the stored format.</summary>
internal enum RunFormat
{
    /// <summary>A run from before 2.0.0, whose parts and shares are values in the store.</summary>
    Values = 0,

    /// <summary>Parts are ranges of blobs or objects, and shares are ranges of scratch files.</summary>
    Files = 1,
}

/// <summary>The stored state of a run. After its creation, only the coordinator changes it.</summary>
internal sealed class RunRecord
{
    public static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    public required RunId Id { get; init; }

    public RunFormat Format { get; init; }

    /// <summary>Identifies the stored input that is split, and its boundaries. Null for an upload.</summary>
    public string? Source { get; init; }

    /// <summary>The parameters of the run as a query string. Null if it has none.</summary>
    public string? Parameters { get; set; }

    public required RunStep[] Steps { get; init; }

    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>Slot of part 0. It differs between runs, so that small runs use all workers.</summary>
    public int FirstSlot { get; init; }

    public SplitRunState State { get; set; }

    /// <summary>The state that follows <see cref="SplitRunState.Ending"/>.</summary>
    public SplitRunState Outcome { get; set; }

    /// <summary>Index of the step whose tasks are running.</summary>
    public int Current { get; set; }

    /// <summary>Bytes that the current step has produced for each share of the next step.</summary>
    public long[]? ShareBytes { get; set; }

    /// <summary>Number of slots whose keys have not yet been removed.</summary>
    public int SlotsLeft { get; set; }

    public long InputBytes { get; set; }

    public DateTimeOffset? EndedAt { get; set; }

    public RunFailure? Failure { get; set; }

    /// <summary>Hash of the app's version in which all tasks must run. Null before 2.0.0.</summary>
    public string? Version { get; init; }

    /// <summary>Tasks of the current step whose latest attempt has failed. Null if none has.</summary>
    public List<FailingTask>? Failing { get; set; }

    /// <summary>Size of the responses of the last function.</summary>
    public long ResultBytes { get; set; }

    /// <summary>The fingerprint of each output of the last function. Null without outputs.</summary>
    public ulong[]? Fingerprints { get; set; }

    /// <summary>Whether the result consists of records that are not lines.</summary>
    public bool HasOwnRecords { get; init; }

    /// <summary>The result of the earlier run with this name, which the end of this run removes.</summary>
    public KeptResult? Replaced { get; set; }

    [JsonIgnore]
    public bool IsActive => State < SplitRunState.Ending;

    public static RunRecord Decode(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, SplitJson.Default.RunRecord)!;

    public byte[] Encode() =>
        JsonSerializer.SerializeToUtf8Bytes(this, SplitJson.Default.RunRecord);

    public void SetInput(RunMessage received)
    {
        State = SplitRunState.Running;
        Steps[0] = Steps[0] with { Total = received.Parts };
        InputBytes = received.InputBytes!.Value;
    }

    /// <summary>Returns the slots in which the tasks of a step can run.</summary>
    public IEnumerable<int> SlotsOf(int step) =>
        SplitKeys.Slots(step == 0 ? FirstSlot : 0, SlotCountOf(step));

    public int SlotOf(int step, int number) =>
        step == 0 ? (FirstSlot + number) % SplitKeys.PartSlots : number;

    public StageTask TaskOf(int step, int number, long bytes) =>
        new()
        {
            Run = Id,
            Format = Format,
            Parameters = Parameters,
            Function = Steps[step].Function,
            Number = number,
            Slot = SlotOf(step, number),
            Version = Version,
            Bytes = bytes,
            SourceSlots = step == 0 ? null : SlotCountOf(step - 1),
            FirstSourceSlot = step == 1 ? FirstSlot : 0,
            Step = step,
            Source = step == 0 ? null : Steps[step - 1].Function,
            Shares = step == 0 ? null : Steps[step].Total,
            Next = Steps.ElementAtOrDefault(step + 1),
            Output = Steps[step].Output is { } pattern
                ? SplitKeys.Output(pattern, Id.Name, number)
                : null,
        };

    public SplitRun ToRun() =>
        new()
        {
            Name = Id.Name,
            State = State,
            Stages =
            [
                .. Steps.Select(step => new SplitProgress(step.Function, step.Done, step.Total)),
            ],
            InputBytes = InputBytes,
            StartedAt = StartedAt,
            EndedAt = EndedAt,
            Error = Failure?.Error,
            FailedFunction = Failure?.Function,
            FailedPart = Failure?.Part,
            Failures = [.. Failing?.Select(task => task.ToFailure()) ?? []],
            Tenant = Id.Tenant is { } tenant ? PartitionKeyText.Display(tenant) : null,
            Version = Version,
            ResultBytes = State == SplitRunState.Succeeded ? ResultBytes : 0,
            Outputs =
                State == SplitRunState.Succeeded
                && Steps[^1] is { Output: { } pattern, Total: { } shares }
                    ?
                    [
                        .. Enumerable
                            .Range(0, shares)
                            .Select(share => SplitKeys.Output(pattern, Id.Name, share)),
                    ]
                    : [],
        };

    private int SlotCountOf(int step) =>
        step == 0
            ? Math.Min(Steps[0].Total ?? int.MaxValue, SplitKeys.PartSlots)
            : Steps[step].Total!.Value;
}

/// <summary>Why a run has failed, with the task that has failed if there is one.</summary>
internal sealed record RunFailure(string Error, string? Function = null, int? Part = null);

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(RunRecord))]
[JsonSerializable(typeof(RunMessage))]
[JsonSerializable(typeof(StoredSource[]))]
[JsonSerializable(typeof(SplitRun))]
internal sealed partial class SplitJson : JsonSerializerContext;
