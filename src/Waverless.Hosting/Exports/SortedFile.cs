using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Waverless.Maintenance;

namespace Waverless.Hosting.Exports;

/// <summary>Sorts any number of items by merging sorted runs from a temporary file.</summary>
/// <param name="runLength">Number of items that are sorted in memory.</param>
internal sealed class SortedFile<T>(int runLength = 65_536) : IDisposable
    where T : unmanaged, IComparable<T>
{
    private const int PageLength = 64;

    private readonly List<T> _last = [];
    private FileStream? _runs;
    private int _runCount;

    public void Dispose() => _runs?.Dispose();

    public void Add(T item)
    {
        _last.Add(item);
        if (_last.Count == runLength)
        {
            _last.Sort();
            _runs ??= SystemTemp.CreateFile(bufferBytes: 0);
            _runs.Write(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(_last)));
            _runCount++;
            _last.Clear();
        }
    }

    /// <summary>Returns the items in ascending order. No item may be added afterwards.</summary>
    public IEnumerable<T> Read()
    {
        _last.Sort();
        var heads = new PriorityQueue<IEnumerator<T>, T>();
        foreach (var run in Enumerable.Range(0, _runCount).Select(ReadRun).Append(_last))
        {
            Advance(run.GetEnumerator());
        }

        while (heads.TryDequeue(out var run, out var item))
        {
            yield return item;
            Advance(run);
        }

        void Advance(IEnumerator<T> run)
        {
            if (run.MoveNext())
            {
                heads.Enqueue(run, run.Current);
            }
        }
    }

    private IEnumerable<T> ReadRun(int number)
    {
        var page = new T[PageLength];
        for (var at = 0; at < runLength; at++)
        {
            if (at % PageLength == 0)
            {
                var count = Math.Min(PageLength, runLength - at);
                _runs!.Position = (((long)number * runLength) + at) * Unsafe.SizeOf<T>();
                _runs.ReadExactly(MemoryMarshal.AsBytes(page.AsSpan(0, count)));
            }

            yield return page[at % PageLength];
        }
    }
}
