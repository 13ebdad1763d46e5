namespace Waverless.Storage.Engine;

/// <summary>
/// Allocates memory for the keys and values in one page of scan results. Small entries share an array,
/// because allocating two arrays per entry would cost more than reading the entry. The shared arrays
/// are small too, so that a reference to one entry does not keep a whole page in memory.
/// </summary>
internal struct PageMemory
{
    /// <summary>Size of a shared array in bytes.</summary>
    public const int SharedBytes = 16 * 1024;

    /// <summary>
    /// Maximum length in bytes of an entry in a shared array. Longer entries get their own array.
    /// </summary>
    public const int SharedEntryMax = 2 * 1024;

    private byte[]? _shared;
    private int _used;

    /// <summary>Returns a copy of the bytes.</summary>
    public ReadOnlyMemory<byte> Copy(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > SharedEntryMax)
        {
            return bytes.ToArray();
        }

        if (_shared is null || _shared.Length - _used < bytes.Length)
        {
            // The first array is small, because most pages are short.
            var length = _shared is null ? SharedEntryMax : SharedBytes;
            _shared = GC.AllocateUninitializedArray<byte>(length);
            _used = 0;
        }

        var copy = _shared.AsMemory(_used, bytes.Length);
        bytes.CopyTo(copy.Span);
        _used += bytes.Length;
        return copy;
    }
}
