using Waverless.Invocations;
using Waverless.Kv;
using static System.FormattableString;

namespace Waverless.Splitting;

/// <summary>The stored copy of a task's file, which replaces a recomputation.</summary>
internal sealed class KeptOutput(InvocationHost host, StageTask task, CancellationToken ct)
{
    /// <summary>Size up to which the copy is a part of the task's commit. A larger copy is a blob.</summary>
    /// <remarks>The commits of a blob could wait for the task's database transaction.</remarks>
    private const int InlineBytesMax = 8 << 20;

    /// <summary>Whether a function that has just run must not, or need not, run a second time.</summary>
    /// <remarks>
    /// SQL is rolled back in a second run, but would meet the rows of the first. Without a transaction, the
    /// services of a .NET function commit past its run.
    /// </remarks>
    public static bool IsNeeded(InvocationRun run) =>
        run.Function.Manifest is { Split.DurableOutput: true } or { Gather.DurableOutput: true }
        || run.HasLastingEffects
        || run is { IsAtomic: false, Function.App.Manifest.IsManaged: true }
        || run.Find<ICommitCoordinator>() is not null;

    public async ValueTask AddAsync(KvBatch batch, Stream file)
    {
        if (file.Length > InlineBytesMax)
        {
            await using var writer = await host.OpenBlobWriteAsync(KeyOf(0), ct);
            batch.SetBlob(await writer.CompleteAsync(file, ct));
            return;
        }

        AddValues(batch, file);
    }

    /// <summary>Returns the number of bytes that the store has.</summary>
    public async ValueTask<long> CopyToAsync(Stream file)
    {
        for (var piece = 0; ; piece++)
        {
            using var reader = await host.OpenBlobReadAsync(KeyOf(piece), ct);
            if (reader is null)
            {
                return file.Position;
            }

            await reader.CopyToAsync(file, ct: ct);
        }
    }

    private void AddValues(KvBatch batch, Stream file)
    {
        var buffer = new byte[Math.Min(file.Length, host.Run.Commits.Limits.ValueBytesMax)];
        for (var piece = 0; file.Read(buffer) is > 0 and var count; piece++)
        {
            batch.Set(KeyOf(piece), buffer.AsSpan(0, count));
        }
    }

    private KvKey KeyOf(int piece) =>
        KvKey.FromString(Invariant($"{SplitKeys.Marker(task)}-kept/{piece}"));
}
