using System.Buffers;
using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;

namespace Waverless.Hosting.Features;

/// <summary>A feature that the product does not know. It stores notes, and each tenant's last run.</summary>
internal sealed class Notes(string prefix = Notes.KeyPrefix)
    : RecordKind(prefix, RecordExport.Unordered, "A note"),
        IMovableKind,
        ICommitPlugin
{
    public const string KeyPrefix = RelocationMarks.PlacedPrefix + "note/";

    /// <summary>Completes when a repartitioning has read notes.</summary>
    public TaskCompletionSource IsCopying { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Delays the copies of notes.</summary>
    public Task CanCopy { get; init; } = Task.CompletedTask;

    /// <summary>Returns a batch that sets a note of the function's tenant, or deletes it for "".</summary>
    public static KvBatch Set(string name, string text) =>
        new KvBatch().Add(new Change(name, text));

    public static string TenantOf(KvKey key) => key.ToString().Split('/')[1];

    public bool AppliesTo(DeployedFunction function) => function.Address.Function == "write";

    public void Enlist(InvocationRun run) => run.Attach(new LastRun(run.Call));

    public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
        owner.Is(TenantOf(record.Key));

    public async ValueTask<IEnumerable<Relocation>> PlaceAsync(
        RecordPlacement placement,
        KvKey key,
        KvEntry? entry
    )
    {
        IsCopying.TrySetResult();
        await CanCopy;
        return [placement.To(placement.Next.PartitionOfValue(TenantOf(key)), key, entry)];
    }

    private static byte[] KeyOf(string? tenant, string name) =>
        Encoding.UTF8.GetBytes($"{KeyPrefix}{tenant}/{name}");

    private sealed record Change(string Name, string Text) : RecordChange(Name)
    {
        public override string Kind => "note";

        public override ReadOnlyMemory<byte>[] GetContent() => [Encoding.UTF8.GetBytes(Text)];

        public override CommitResult? AppendTo(Commit commit, in RecordWriter writer)
        {
            if (Text.Length == 0)
            {
                commit.Delete(KeyOf(writer.Key, Name), KeyArea.System);
            }
            else
            {
                commit.Put(KeyOf(writer.Key, Name), Encoding.UTF8.GetBytes(Text), KeyArea.System);
            }

            return null;
        }
    }

    private sealed class LastRun(Invocation call) : ICommitParticipant
    {
        public void Append(Commit commit, PartitionId home, in InvocationResult result) =>
            commit.Put(KeyOf(call.Tenant, "last"), call.Payload.Bytes.ToArray(), KeyArea.System);
    }
}
