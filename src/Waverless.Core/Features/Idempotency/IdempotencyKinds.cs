using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations.Idempotency;

/// <summary>Declares the records of idempotency keys, which no repartitioning moves.</summary>
internal static class IdempotencyKinds
{
    public static IPlugin[] Create() =>
        [
            new ResultKind(),
            new DetailKind("json/"),
            new DetailKind(new(IdempotencyScope.JobPrefix.ToArray())),
            new MarkKind(),
        ];

    private static RecordClaim ClaimOfKey(RecordOwner owner, ReadOnlySpan<byte> key)
    {
        if (owner.Tenant is not { } tenant)
        {
            return new(true);
        }

        if (owner.IsKeyed && IdempotencyScope.PartitionKeyOf(key) is { } own)
        {
            return owner.Is(own);
        }

        var mark = IdempotencyScope.MarkOf(tenant, key);
        return new(false, mark) { RareBytes = mark.Length - key.Length };
    }

    private sealed class ResultKind()
        : RecordKind("idempotency/", RecordExport.ExpiredLast, "An idempotency key")
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            ClaimOfKey(owner, record.Key.Span);

        public override bool IsInUse(ReadOnlySpan<byte> key) => false;
    }

    /// <summary>Records whose prefix is followed by the key of a result.</summary>
    private sealed class DetailKind(KvKey prefix) : RecordKind(prefix, RecordExport.Unordered, null)
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            ClaimOfKey(owner, record.Key.Span[Prefix.Span.Length..]);
    }

    private sealed class MarkKind() : RecordKind("tenant/", RecordExport.Unordered, null)
    {
        public override bool IsOwnerMark => true;

        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            owner.Is(RecordKinds.NameOf(record.Key.Span[Prefix.Span.Length..]));
    }
}
