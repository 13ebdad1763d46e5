using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Waverless.Invocations;
using Waverless.Kv;
using static System.FormattableString;

namespace Waverless.Splitting;

/// <summary>Where the response of a task is. Stored beside the run, unless the response is empty.</summary>
/// <param name="Number">Number of the task.</param>
/// <param name="Slot">Slot of the task.</param>
/// <param name="Node">The node that has run the task.</param>
/// <param name="File">The file on that node.</param>
internal sealed record StageOutput(int Number, int Slot, uint Node, ShuffleFile File)
{
    /// <summary>Whether the task is running again.</summary>
    public bool IsLost { get; init; }

    /// <summary>Bytes by which each share exceeds that of the first response. Null at first.</summary>
    public long[]? Growth { get; init; }

    /// <summary>Returns the prefix of the keys for the outputs of a step.</summary>
    public static string PrefixOf(RunId run, int step) =>
        Invariant($"{SplitKeys.Outputs(run)}{step}/");

    public KvKey KeyIn(RunId run, int step) =>
        KvKey.FromString(Invariant($"{PrefixOf(run, step)}{Number:D10}"));

    public void AddTo(KvBatch batch, RunId run, int step) =>
        batch.SetRecord(KeyIn(run, step), this, ShuffleJson.Default.StageOutput);
}

/// <summary>The recovery of a step's outputs. Stored from the first loss on.</summary>
internal sealed class RecoveryState
{
    /// <summary>Number of tasks that are running again.</summary>
    public int Lost { get; set; }

    /// <summary>A task with a new response, for which the shares must still start again. Or null.</summary>
    public StageOutput? Changed { get; set; }

    /// <summary>Number of shares that have not yet confirmed that they start again.</summary>
    public int Restarting { get; set; }

    /// <summary>The sum of the <see cref="StageOutput.Growth"/> of all outputs.</summary>
    public required long[] Growth { get; init; }

    /// <summary>Whether shares may read the outputs.</summary>
    [JsonIgnore]
    public bool IsSettled => this is { Lost: 0, Changed: null, Restarting: 0 };

    public static KvKey KeyIn(RunId run, int step) =>
        KvKey.FromString(Invariant($"{SplitKeys.Outputs(run)}{step}"));
}

/// <summary>The marker of a task that has committed, with all that a recomputation needs.</summary>
/// <param name="Task">The task.</param>
/// <param name="WasEmpty">Whether its input was empty.</param>
/// <param name="ShareBytes">Size of each share of its response. Null if there is no file.</param>
/// <param name="Kept">The file of which the store has a copy. Null if it has none.</param>
internal sealed record EndedTask(
    StageTask Task,
    bool WasEmpty,
    long[]? ShareBytes,
    ShuffleFile? Kept
);

/// <summary>The part of a <see cref="RunMessage"/> that concerns the outputs of a step.</summary>
/// <param name="Step">Index of the step.</param>
/// <param name="Function">The step's function.</param>
/// <param name="Outputs">The new, lost or changed outputs.</param>
internal sealed record OutputReport(int Step, string Function, StageOutput[] Outputs)
{
    /// <summary>The lost output that a recomputation replaces.</summary>
    public StageOutput? Replaced { get; init; }

    /// <summary>The growth of the recomputed response, or that of the step for a restart.</summary>
    public long[]? Growth { get; init; }

    /// <summary>The function whose shares start again.</summary>
    public string? Receiver { get; init; }
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(RecoveryState))]
[JsonSerializable(typeof(EndedTask))]
[JsonSerializable(typeof(FileOwner))]
internal sealed partial class ShuffleJson : JsonSerializerContext;

/// <summary>Reads and writes the records of the shuffle, without the rules for the values of users.</summary>
internal static class ShuffleRecords
{
    public static void SetRecord<T>(this KvBatch batch, KvKey key, T value, JsonTypeInfo<T> type) =>
        batch.Set(key, JsonSerializer.SerializeToUtf8Bytes(value, type));

    /// <summary>Returns null if the key is absent.</summary>
    public static async ValueTask<T?> ReadRecordAsync<T>(
        this InvocationHost host,
        KvKey key,
        JsonTypeInfo<T> type,
        CancellationToken ct
    )
        where T : class
    {
        var value = new ArrayBufferWriter<byte>();
        var read = await host.GetAsync(key, value, ct);
        return read.Found ? JsonSerializer.Deserialize(value.WrittenSpan, type) : null;
    }
}
