using System.Buffers;
using System.Text.Json;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>The files from which a share is read.</summary>
/// <param name="Outputs">The outputs of the previous step, in the order of its tasks.</param>
/// <param name="Bytes">Size of the share.</param>
internal sealed record ShareSources(IReadOnlyList<StageOutput> Outputs, long Bytes)
{
    /// <remarks>
    /// The caller has read the task's marker first. The state of the recovery is read last, so an output that
    /// changes in between either shows in that state, or changes the marker and prevents the commit.
    /// </remarks>
    /// <exception cref="InvocationRefusedException">An output is being computed again.</exception>
    public static async ValueTask<ShareSources> LoadAsync(
        InvocationHost host,
        StageTask task,
        CancellationToken ct
    )
    {
        // A share can start before the commits of its own partition are durable, and thus visible.
        await host.ConfirmAsync(ct);
        var prefix = StageOutput.PrefixOf(task.Run, task.Step - 1);
        var partition = host.Layouts.Stored.IdOf(host.ToStored(prefix).Span);
        var outputs = new List<StageOutput>();
        if (task.Bytes == 0 && await MeasureAsync() == 0)
        {
            return new(outputs, 0);
        }

        for (KvRange? rest = KvRange.Prefix(prefix); rest is { } range; )
        {
            var page = await host.ScanAsync(partition, range, isDetached: true, ct);
            outputs.AddRange(
                page.Entries.Select(entry =>
                    JsonSerializer.Deserialize(entry.Value.Span, ShuffleJson.Default.StageOutput)!
                )
            );
            rest = page.Next is { } next ? range.ContinueAt(next) : null;
        }

        return new(outputs, await MeasureAsync());

        async ValueTask<long> MeasureAsync()
        {
            var key = host.ToStored(RecoveryState.KeyIn(task.Run, task.Step - 1));
            var value = new ArrayBufferWriter<byte>();
            if (!(await host.GetDetachedAsync(partition, key, value, ct)).Found)
            {
                return task.Bytes;
            }

            var state = JsonSerializer.Deserialize(
                value.WrittenSpan,
                ShuffleJson.Default.RecoveryState
            )!;
            return state.IsSettled
                ? task.Bytes + state.Growth[task.Number]
                : throw new InvocationRefusedException(
                    InvocationStatus.Unavailable,
                    $"The share waits until the lost output of '{task.Source}' is computed again."
                );
        }
    }
}
