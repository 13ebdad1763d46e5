using System.Runtime.CompilerServices;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Logs;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage;

/// <summary>The memory of the store does not grow with the number of partitions.</summary>
public sealed class StoreMemoryTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Idle_partitions_keep_no_large_buffers()
    {
        var keyspace = new WatchedKeyspace();
        var engine = new EngineCore(ContextOf(keyspace));
        for (var number = 0; number < 20; number++)
        {
            var commit = new Commit();
            commit.Put("key"u8, new byte[100_000]);
            Assert.True((await engine.CommitAsync(new("shop", number), commit, Ct)).IsCommitted);
        }

        GC.Collect();

        Assert.Equal(20, keyspace.LargeBuffers.Count);
        Assert.DoesNotContain(keyspace.LargeBuffers, buffer => buffer.IsAlive);
        GC.KeepAlive(engine);
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(1_000_000)]
    public async Task Checkpoints_have_all_changed_keys_whether_or_not_the_keys_fit_into_memory(
        int bytesMax
    )
    {
        var log = new TestLog();
        var shared = new SharedBytes(bytesMax);
        var source = new LogSource { Log = log, CheckpointEntries = 50 };
        var engine = new EngineCore(ContextOf(new WatchedKeyspace(), source, shared));
        for (var number = 0; number < 120; number++)
        {
            var commit = new Commit();
            commit.Put(BitConverter.GetBytes(number), "value"u8);
            Assert.True((await engine.CommitAsync(new("shop", 0), commit, Ct)).IsCommitted);
            Assert.InRange(shared.Used, 0, bytesMax);
        }

        await Eventually.HoldsAsync(() => log.Checkpoints == 2);
        Assert.Equal(
            50,
            log.Checkpoint.Records.Count(record =>
                record.Key.Span[0] == (byte)Apply.KeySpace.Values
            )
        );
        await engine.CloseAsync();
        Assert.Equal(0, shared.Used);
    }

    private static EngineContext ContextOf(
        IKeyspace keyspace,
        LogSource? log = null,
        SharedBytes? keyBytes = null
    ) =>
        new()
        {
            Keyspace = keyspace,
            Limits = new StorageLimits(),
            Listener = new RecordingListener(),
            Identity = new StoreIdentity(1, Guid.Empty, IsNew: true),
            Time = TimeProvider.System,
            Sync = false,
            SharedLog = log,
            KeyBytes = keyBytes ?? new(0),
        };

    private sealed class WatchedKeyspace : IKeyspace
    {
        private readonly MemoryKeyspace _inner = new(new MemoryVolume());

        public List<WeakReference> LargeBuffers { get; } = [];

        public Task Closed => _inner.Closed;

        [MethodImpl(MethodImplOptions.NoInlining)]
        public WriteOutcome Write(RecordBatch batch, bool sync)
        {
            if (
                batch.Bytes > SpareBuffer.KeptBytesMax
                && System.Runtime.InteropServices.MemoryMarshal.TryGetArray(
                    batch.Memory,
                    out var buffer
                )
            )
            {
                LargeBuffers.Add(new(buffer.Array));
            }

            return _inner.Write(batch, sync);
        }

        public int Get(ReadOnlySpan<byte> key, Span<byte> buffer) => _inner.Get(key, buffer);

        public PinnedValue Pin(ReadOnlySpan<byte> key) => _inner.Pin(key);

        public KeyCursor OpenCursor(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
            _inner.OpenCursor(from, to);

        public IKeyspaceView OpenSnapshot() => _inner.OpenSnapshot();

        public long ApproximateBytes(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
            _inner.ApproximateBytes(from, to);

        public KeyspaceSizes GetSizes() => _inner.GetSizes();

        public void Dispose() => _inner.Dispose();
    }
}
