using System.Buffers.Binary;
using Microsoft.Extensions.Time.Testing;

namespace Waverless.Kv;

public sealed class BlobLeasesTests : IDisposable
{
    private static readonly PartitionId P = new("shop", 0);

    private readonly FakeTimeProvider _time = new();
    private readonly List<PartitionId> _ended = [];
    private readonly BlobLeases _leases;

    public BlobLeasesTests() => _leases = new BlobLeases(_time, _ended.Add);

    public void Dispose() => _leases.Dispose();

    [Fact]
    public void A_lease_expires_unless_renewed()
    {
        Assert.True(_leases.Renew(P, "a"));
        Assert.True(_leases.Renew(P, "b"));
        for (var i = 0; i < 4; i++)
        {
            _time.Advance(BlobLeases.LeaseDuration * 0.9);
            Assert.True(_leases.HasLease("b"));
            Assert.True(_leases.Renew(P, "b"));
        }

        Assert.False(_leases.HasLease("a"));
        Assert.Equal([P], _ended);
        _time.Advance(2 * BlobLeases.LeaseDuration);
        Assert.False(_leases.HasLease("b"));
        Assert.Equal([P, P], _ended);
    }

    [Fact]
    public void An_explicitly_ended_lease_raises_no_expiry_callback()
    {
        _leases.Renew(P, "a");
        _leases.End("a");
        Assert.False(_leases.HasLease("a"));
        _time.Advance(3 * BlobLeases.LeaseDuration);
        Assert.Empty(_ended);
    }

    [Fact]
    public void At_the_limit_new_leases_are_rejected_until_a_lease_ends()
    {
        var id = new byte[sizeof(int)];
        for (var i = 0; i < BlobLeases.BlobsMax; i++)
        {
            BinaryPrimitives.WriteInt32LittleEndian(id, i);
            Assert.True(_leases.Renew(P, new KvKey(id.ToArray())));
        }

        Assert.False(_leases.Renew(P, "more"));
        Assert.True(_leases.Renew(P, new KvKey(id.ToArray())));
        _leases.End(new KvKey(id.ToArray()));
        Assert.True(_leases.Renew(P, "more"));
    }
}
