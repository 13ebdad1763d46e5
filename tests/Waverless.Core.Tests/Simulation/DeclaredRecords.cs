using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Simulation;

/// <summary>Fails the test if a node writes a system key that no <see cref="RecordKind"/> declares.</summary>
internal sealed class DeclaredRecords(IStorageEngine inner)
    : DelegatingStorageEngine(inner),
        IRepartitionable
{
    private Plugins _kinds = new();

    // The node would catch an exception, but an unexpected log entry fails the test.
    public Action<string> Report { get; init; } = LogTo(NodeLog.Current);

    public long GenerationOf(PartitionId partition) =>
        Inner.As<IRepartitionable>()!.GenerationOf(partition);

    public void UseKinds(Plugins plugins) =>
        Inner.As<IRepartitionable>()!.UseKinds(_kinds = plugins);

    public override ValueTask<CommitResult> CommitAsync(
        PartitionId p,
        Commit commit,
        CancellationToken ct
    )
    {
        for (var reader = commit.Read(); commit.SystemCount > 0 && reader.TryRead(out var one); )
        {
            if (
                one
                    is {
                        Area: KeyArea.System,
                        Tag: CommitTag.Put or CommitTag.PutFor or CommitTag.PutUntil
                    }
                && _kinds.KindOf(one.Key) is null
            )
            {
                Report(KeyText.Format(one.Key));
            }
        }

        return Inner.CommitAsync(p, commit, ct);
    }

    private static Action<string> LogTo(LogScope log) =>
        key =>
            log.Add(
                "Waverless.Simulation",
                (int)LogLevel.Error,
                0,
                $"No RecordKind declares the system key {key}.",
                null
            );
}
