using Waverless.Storage.Native;

namespace Waverless.Storage.Keyspaces;

public sealed class IndexTailsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly RocksKeyspace _store;
    private readonly WatchedView _view;
    private readonly IndexTails _tails;

    public IndexTailsTests()
    {
        _store = new(RocksDatabase.Open(_folder.FullName, RocksTuning.Small), _folder.FullName);
        _view = new(_store);
        _store.Tails = _tails = new(_view, _ => 1);
    }

    public void Dispose()
    {
        _view.Dispose();
        _store.Dispose();
        _folder.Delete(recursive: true);
    }

    [FullRunFact]
    public void A_tail_equals_the_store_while_its_list_grows_and_shrinks()
    {
        var (random, model, served) = (new Random(1), new SortedSet<int>(), 0);
        for (var step = 0; step < 6_000; step++)
        {
            var (number, isPut) = (
                random.Next(500),
                random.Next(10) < (step / 1_000 % 2 == 0 ? 9 : 1)
            );
            Write(number, isPut);
            _ = isPut ? model.Add(number) : model.Remove(number);
            var (from, to) = (random.Next(250), random.Next(250, 600));
            if (Read(from, to) is { } found)
            {
                Assert.Equal(model.GetViewBetween(from, to - 1).Reverse().Take(50), found);
                served++;
            }
        }

        Assert.InRange(served, 4_000, 5_999);
        Assert.InRange(_view.Cursors, 2, 10);
    }

    [Fact]
    public void Writes_during_the_scan_and_deleted_ranges_are_applied()
    {
        Write(1, isPut: true);
        _view.Opened = () =>
        {
            Write(1, isPut: false);
            Write(2, isPut: true);
        };
        Assert.Equal([2], Read(0, 9));

        _view.Opened = null;
        var batch = new RecordBatch();
        batch.DeleteRange([0], [9]);
        _store.Write(batch, sync: false);
        Assert.Empty(Read(0, 9)!);
    }

    [Fact]
    public void A_write_in_progress_hides_no_record_and_its_failure_leaves_none()
    {
        Write(1, isPut: true);
        var batch = new RecordBatch();
        KeyOf(1).CopyTo(batch.Delete(3));
        batch.Put(KeyOf(2), []);

        _tails.BeginWrite(batch);
        Assert.Equal([2, 1], Read(0, 9));
        _tails.EndWrite(batch, isWritten: false);
        Assert.Equal([1], Read(0, 9));
    }

    private static byte[] KeyOf(int number) => [1, (byte)(number >> 8), (byte)(number & 255)];

    private List<int>? Read(int from, int to) =>
        _tails
            .ReadLast(KeyOf(from), KeyOf(to), 50)
            ?.ConvertAll(one => (one.Key[1] << 8) + one.Key[2]);

    private void Write(int number, bool isPut)
    {
        var batch = new RecordBatch();
        KeyOf(number).CopyTo(isPut ? batch.Put(3, 0, out _) : batch.Delete(3));
        Assert.True(_store.Write(batch, sync: false).IsWritten);
    }

    private sealed class WatchedView(IKeyspaceView inner) : IKeyspaceView
    {
        public int Cursors { get; private set; }

        public Action? Opened { get; set; }

        public int Get(ReadOnlySpan<byte> key, Span<byte> buffer) => inner.Get(key, buffer);

        public PinnedValue Pin(ReadOnlySpan<byte> key) => inner.Pin(key);

        public KeyCursor OpenCursor(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
        {
            var cursor = inner.OpenCursor(from, to);
            Cursors++;
            Opened?.Invoke();
            return cursor;
        }

        public void Dispose() => Opened = null;
    }
}
