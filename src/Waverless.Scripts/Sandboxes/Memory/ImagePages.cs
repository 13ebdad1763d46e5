using System.Runtime.InteropServices;
using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Scripts.Sandboxes;

/// <summary>The saved state of a sandbox: globals, and the pages that differ from a base.</summary>
/// <remarks>The state is one array, which is also its format in the disk cache.</remarks>
internal sealed class ImagePages(ReadOnlyMemory<byte> bytes)
{
    public static readonly int PageBytes = Environment.SystemPageSize;

    /// <summary>Maximum size of the pages in bytes.</summary>
    private const int BytesMax = 1 << 30;

    private const int HeaderBytes = 32;

    private readonly Header _header = MemoryMarshal.Read<Header>(bytes.Span);

    public ReadOnlyMemory<byte> Bytes => bytes;

    /// <summary>Differs for each capture, because two runs of the same code can differ.</summary>
    public Guid Id => _header.Id;

    public int MemoryBytes => _header.MemoryBytes;

    /// <summary>Values of the mutable globals. Empty for the module's initial values.</summary>
    public ReadOnlySpan<long> Globals =>
        MemoryMarshal.Cast<byte, long>(bytes.Span[HeaderBytes.._header.NumbersAt]);

    /// <summary>Numbers of the pages, in ascending order.</summary>
    public ReadOnlySpan<int> Numbers =>
        MemoryMarshal.Cast<byte, int>(bytes.Span[_header.NumbersAt.._header.MetadataAt]);

    public ReadOnlySpan<byte> Metadata => bytes.Span[_header.MetadataAt.._header.PagesAt];

    public static ImagePages Create(
        int memoryBytes,
        ReadOnlySpan<byte> memory,
        ReadOnlySpan<int> numbers,
        ReadOnlySpan<long> globals,
        ReadOnlySpan<byte> metadata
    )
    {
        if (numbers.Length > BytesMax / PageBytes)
        {
            throw new GuestFaultException(
                InvocationStatus.OutOfMemory,
                $"The script's initialization has filled more than {BytesMax >> 20} MiB of memory."
            );
        }

        var numbersAt = HeaderBytes + (globals.Length * sizeof(long));
        var metadataAt = numbersAt + (numbers.Length * sizeof(int));
        var at = metadataAt + metadata.Length;
        var bytes = new byte[at + (numbers.Length * PageBytes)];
        MemoryMarshal.Write(
            bytes,
            new Header(Guid.NewGuid(), memoryBytes, numbersAt, metadataAt, at)
        );
        MemoryMarshal.AsBytes(globals).CopyTo(bytes.AsSpan(HeaderBytes));
        MemoryMarshal.AsBytes(numbers).CopyTo(bytes.AsSpan(numbersAt));
        metadata.CopyTo(bytes.AsSpan(metadataAt));
        foreach (var number in numbers)
        {
            memory.Slice(number * PageBytes, PageBytes).CopyTo(bytes.AsSpan(at));
            at += PageBytes;
        }

        return new(bytes);
    }

    /// <summary>Returns the content of pages by their position in <see cref="Numbers"/>.</summary>
    public ReadOnlySpan<byte> At(int index, int count = 1) =>
        bytes.Span.Slice(_header.PagesAt + (index * PageBytes), count * PageBytes);

    /// <summary>Returns the ranges of adjacent pages, as positions in <see cref="Numbers"/>.</summary>
    public List<(int First, int Count)> FindRanges()
    {
        var numbers = Numbers;
        List<(int, int)> ranges = [];
        for (int first = 0, end = 1; end <= numbers.Length; end++)
        {
            if (end == numbers.Length || numbers[end] != numbers[end - 1] + 1)
            {
                ranges.Add((first, end - first));
                first = end;
            }
        }

        return ranges;
    }

    public ImagePages WithoutPages() => Create(MemoryBytes, [], [], Globals, Metadata);

    private readonly record struct Header(
        Guid Id,
        int MemoryBytes,
        int NumbersAt,
        int MetadataAt,
        int PagesAt
    );
}
