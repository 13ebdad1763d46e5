using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Continues to split the stored value of a run with <see cref="RunFormat.Values"/>.</summary>
internal static class ValueParts
{
    /// <summary>Returns the rules with which the run has cut its first parts: bytes, unchecked.</summary>
    public static InputRules RulesOf(FunctionSplit split, InputSource source) =>
        new(split, source.Name);

    public static Task StoreAsync(
        RunStore store,
        StageTask task,
        ReadOnlySpan<byte> part,
        MessageOptions options,
        CancellationToken ct
    )
    {
        var batch = task.AddTo(new(), options);
        batch.AddInput(
            SplitKeys.Input(task.Run, task.Slot, task.Function, task.Number),
            task.Number,
            part,
            store.ValueBytesMax
        );
        return store.TryCommitAsync(batch, ct).AsTask();
    }
}
