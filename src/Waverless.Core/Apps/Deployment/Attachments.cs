using System.Runtime.CompilerServices;

namespace Waverless.Apps;

/// <summary>
/// State that higher layers keep for a deployed app or function, such as statistics. Each layer declares
/// an extension property with its own <see cref="Attachment{T}"/>.
/// </summary>
[InlineArray(SlotsMax)]
internal struct Attachments
{
    private const int SlotsMax = 12;

    private static int s_slots;

    private object? _first;

    public static int NewSlot()
    {
        var slot = Interlocked.Increment(ref s_slots) - 1;
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(slot, SlotsMax);
        return slot;
    }
}

/// <summary>A slot in all <see cref="Attachments"/>. Must be kept in a static field. Thread-safe.</summary>
internal readonly struct Attachment<T>()
    where T : class
{
    private readonly int _slot = Attachments.NewSlot();

    public T? Find(ref Attachments all) => (T?)all[_slot];

    public void Set(ref Attachments all, T? value) => all[_slot] = value;

    /// <summary>Stores a value unless the slot has one. Returns the value in the slot.</summary>
    public T Add(ref Attachments all, T value) =>
        (T?)Interlocked.CompareExchange(ref all[_slot], value, null) ?? value;
}
