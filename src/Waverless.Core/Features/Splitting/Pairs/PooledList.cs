using System.Buffers;
using System.Runtime.CompilerServices;

namespace Waverless.Splitting.Pairs;

/// <summary>A list whose arrays come from the shared pool.</summary>
internal sealed class PooledList<T> : IBufferWriter<T>, IDisposable
{
    private const int CapacityMin = 256;

    private T[] _items = [];

    public int Count { get; private set; }

    public Span<T> Span => _items.AsSpan(0, Count);

    public Memory<T> Memory => _items.AsMemory(0, Count);

    public ref T this[int index] => ref _items[index];

    public void Add(T item)
    {
        Reserve(1);
        _items[Count++] = item;
    }

    public void AddRange(ReadOnlySpan<T> items) => items.CopyTo(Append(items.Length));

    /// <summary>Adds items with undefined values, and returns them.</summary>
    public Span<T> Append(int count)
    {
        Reserve(count);
        Count += count;
        return _items.AsSpan(Count - count, count);
    }

    public Span<T> GetSpan(int sizeHint = 1)
    {
        Reserve(Math.Max(sizeHint, 1));
        return _items.AsSpan(Count);
    }

    public Memory<T> GetMemory(int sizeHint = 1)
    {
        Reserve(Math.Max(sizeHint, 1));
        return _items.AsMemory(Count);
    }

    public void Advance(int count) => Count += count;

    public void RemoveFirst(int count)
    {
        Span[count..].CopyTo(_items);
        Count -= count;
    }

    public void Clear() => Count = 0;

    public void Dispose()
    {
        Replace([]);
        Count = 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Reserve(int count)
    {
        if (_items.Length - Count < count)
        {
            Grow(count);
        }
    }

    private void Grow(int count)
    {
        var larger = ArrayPool<T>.Shared.Rent(Math.Max(checked(Count + count), CapacityMin));
        Span.CopyTo(larger);
        Replace(larger);
    }

    private void Replace(T[] items)
    {
        ArrayPool<T>.Shared.Return(_items, RuntimeHelpers.IsReferenceOrContainsReferences<T>());
        _items = items;
    }
}
