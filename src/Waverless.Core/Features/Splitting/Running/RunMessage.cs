using System.Globalization;
using System.Text.Json;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>The invocation for one part or share, as the payload of its stored message.</summary>
internal sealed record StageTask
{
    public required RunId Run { get; init; }

    public RunFormat Format { get; init; }

    public required string Function { get; init; }

    /// <summary>Number of the part or share, starting at 0.</summary>
    public required int Number { get; init; }

    /// <summary>The partition key of the task's keys.</summary>
    public required int Slot { get; init; }

    /// <summary>Size of the task's input.</summary>
    public required long Bytes { get; init; }

    /// <summary>Where the part is. Null for a share, and with <see cref="RunFormat.Values"/>.</summary>
    public PartPlace? Part { get; init; }

    /// <inheritdoc cref="RunRecord.Parameters"/>
    public string? Parameters { get; init; }

    /// <summary>Number of slots that can contain the share. Null for a part.</summary>
    public int? SourceSlots { get; init; }

    /// <summary>The first of the <see cref="SourceSlots"/>.</summary>
    public int FirstSourceSlot { get; init; }

    /// <summary>Index of the task's step.</summary>
    public int Step { get; init; }

    /// <summary>The function whose responses the task gathers. Null for a part.</summary>
    public string? Source { get; init; }

    /// <summary>Number of shares of the task's step. Null for a part.</summary>
    public int? Shares { get; init; }

    /// <summary>The lost output for which the task runs again. Null for its first run.</summary>
    public StageOutput? Replaces { get; init; }

    /// <summary>The step that gathers the response. Null if there is none.</summary>
    public RunStep? Next { get; init; }

    /// <summary>Key for the response. Null if it is not stored.</summary>
    public string? Output { get; init; }

    /// <inheritdoc cref="RunRecord.Version"/>
    public string? Version { get; init; }

    /// <summary>Returns null if the payload is not a task.</summary>
    public static StageTask? Decode(ReadOnlySpan<byte> payload)
    {
        try
        {
            return JsonSerializer.Deserialize(payload, SplitJson.Default.StageTask);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Opens the task in a batch of its slot, unless the task exists.</summary>
    public KvBatch AddTo(KvBatch batch, MessageOptions options)
    {
        var marker = KvKey.FromString(SplitKeys.Marker(this));
        return Enqueue(batch.RequireAbsent(marker).Set(marker, []), options);
    }

    /// <summary>Adds the message that runs the task.</summary>
    public KvBatch Enqueue(KvBatch batch, MessageOptions options)
    {
        var payload = JsonSerializer.SerializeToUtf8Bytes(this, SplitJson.Default.StageTask);
        var inSlot = Run.Route(options, Slot.ToString(CultureInfo.InvariantCulture));
        return batch.Enqueue(Function, payload, inSlot);
    }
}

/// <summary>Kind of a <see cref="RunMessage"/>. The values are part of the stored format.</summary>
internal enum RunMessageKind
{
    /// <summary>To the run: all parts are stored.</summary>
    Received = 1,

    /// <summary>To the run: a task has committed.</summary>
    Done = 2,

    /// <summary>To the run: the input or a task has failed.</summary>
    Failed = 3,

    /// <summary>To the run: a user cancels it.</summary>
    Cancel = 4,

    /// <summary>To the run: a slot has no keys left.</summary>
    Cleaned = 5,

    /// <summary>To a slot: open a task.</summary>
    Open = 6,

    /// <summary>To a slot: remove the keys of the run, and report that.</summary>
    Clean = 7,

    /// <summary>To a slot: remove keys that were written after the run had ended.</summary>
    CleanLate = 8,

    /// <summary>To the run: an attempt of a task has failed.</summary>
    Retrying = 20,

    /// <summary>To the run: find the outputs that earlier runs with more shares have left.</summary>
    FindStale = 21,

    /// <summary>To the run: a share has found that outputs are lost.</summary>
    Lost = 30,

    /// <summary>To a slot: run the task of a lost output again.</summary>
    Recompute = 31,

    /// <summary>To the run: a lost output has a new file.</summary>
    Recomputed = 32,

    /// <summary>To a slot: an output has changed, so the slot's share must start again.</summary>
    Restart = 33,

    /// <summary>To the run: a share can no longer commit a result of the earlier output.</summary>
    Restarted = 34,

    /// <summary>To the run: remove its files and their keys, and report that like a slot.</summary>
    CleanFiles = 35,
}

/// <summary>What a cleanup does with staged responses. The values are part of the stored format.</summary>
internal enum StagedAction
{
    Drop = 0,
    Publish = 1,
}

/// <summary>A message to the coordinator, in the partition of a run or of a slot.</summary>
internal sealed record RunMessage(RunMessageKind Kind, RunId Run)
{
    /// <summary>The receiving slot, or the slot of the sending task. Null if there is neither.</summary>
    public int? Slot { get; init; }

    public StageTask? Task { get; init; }

    public int? Parts { get; init; }

    public long? InputBytes { get; init; }

    /// <summary>Bytes that a task has produced for each share of the next step.</summary>
    public long[]? ShareBytes { get; init; }

    /// <summary>The files that the message is about. Null if there are none.</summary>
    public OutputReport? Report { get; init; }

    public RunFailure? Failure { get; init; }

    /// <summary>Number of the task that has committed.</summary>
    public int? Number { get; init; }

    /// <summary>The response that a task of the last function has staged.</summary>
    public ResultPiece? Result { get; init; }

    public FailingTask? Failing { get; init; }

    /// <summary>Null if a cleanup leaves the staged responses of its slot.</summary>
    public StagedAction? Staged { get; init; }

    /// <summary>Outputs of earlier runs that a cleanup deletes.</summary>
    public string[]? StaleOutputs { get; init; }

    public static RunMessage Decode(ReadOnlySpan<byte> payload) =>
        JsonSerializer.Deserialize(payload, SplitJson.Default.RunMessage)!;

    public static RunMessage Failed(StageTask task, string error) =>
        new(RunMessageKind.Failed, task.Run)
        {
            Slot = task.Slot,
            Failure = new(error, task.Function, task.Number),
        };

    /// <summary>Adds the message to a batch. The messages to one run or slot keep their order.</summary>
    public KvBatch AddTo(KvBatch batch, MessageOptions? options = null)
    {
        var isForSlot =
            Kind
            is RunMessageKind.Open
                or RunMessageKind.Clean
                or RunMessageKind.CleanLate
                or RunMessageKind.Recompute
                or RunMessageKind.Restart;
        var key = isForSlot ? Slot!.Value.ToString(CultureInfo.InvariantCulture) : Run.Name;
        var routed = Run.Route(options ?? MessageOptions.Default, key) with
        {
            OrderingKey = $"{Run.Token}/{key}",
        };
        var payload = JsonSerializer.SerializeToUtf8Bytes(this, SplitJson.Default.RunMessage);
        return batch.Enqueue(SplitKeys.CoordinatorOf(Run.Function), payload, routed);
    }
}
