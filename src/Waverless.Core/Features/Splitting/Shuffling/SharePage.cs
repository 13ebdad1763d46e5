using System.Buffers;
using System.Runtime.InteropServices;
using Waverless.Binary;
using Waverless.Kv;
using static Waverless.Splitting.ShuffleFile;

namespace Waverless.Splitting;

/// <summary>Asks a node for the next bytes that its files have for a share.</summary>
/// <param name="Group">The token of the run.</param>
/// <param name="Share">Number of the share.</param>
/// <param name="Files">The files, in the order in which they are read.</param>
/// <param name="FirstBlock">Number of the first file's blocks that earlier pages have contained.</param>
/// <param name="BytesMax">Size of the page. 0 only finds the files that are lost.</param>
internal sealed record ShareRequest(
    string Group,
    int Share,
    IReadOnlyList<ShuffleFile> Files,
    int FirstBlock,
    int BytesMax
)
{
    /// <summary>Files in one request. Further requests read the others.</summary>
    public const int FilesMax = 1_000;

    /// <summary>Size of a page. Further requests read the rest.</summary>
    public const int PageBytesMax = 2 << 20;
}

/// <summary>The reply to a <see cref="ShareRequest"/>, whose bytes have passed their checksums.</summary>
internal sealed class SharePage : IDisposable
{
    private byte[]? _rented;

    public ReadOnlyMemory<byte> Bytes { get; set; }

    /// <summary>The end in <see cref="Bytes"/> of each file that the page completes.</summary>
    public List<int> Ends { get; init; } = [];

    /// <summary>The <see cref="ShareRequest.FirstBlock"/> of the next request.</summary>
    public int NextBlock { get; set; }

    /// <summary>Indexes of the requested files that are missing or damaged.</summary>
    public List<int> Lost { get; init; } = [];

    /// <summary>Why the node has not replied. Null if it has.</summary>
    public string? Error { get; init; }

    /// <summary>Reads a page from the files of this node. A page with bytes ends at a lost file.</summary>
    public static SharePage Read(IScratchFiles files, ShareRequest request)
    {
        var page = new SharePage
        {
            _rented = ArrayPool<byte>.Shared.Rent(request.BytesMax),
            NextBlock = request.FirstBlock,
        };
        foreach (var (index, file) in request.Files.Index())
        {
            if (!page.TryAdd(files, request, file))
            {
                page.Lost.Add(index);
            }

            if (request.BytesMax > 0 && page.Ends.Count == index)
            {
                break;
            }
        }

        return page;
    }

    public void Dispose()
    {
        Bytes = default;
        if (_rented is { } rented)
        {
            _rented = null;
            ArrayPool<byte>.Shared.Return(rented);
        }
    }

    /// <summary>Returns null if the index of the file is damaged.</summary>
    private static Block[]? ReadList(Stream content, ShuffleFile file, int share)
    {
        var entry = default(Block);
        content.Position = file.Table + ((long)share * Block.Bytes);
        content.ReadExactly(MemoryMarshal.AsBytes(new Span<Block>(ref entry)));
        if (entry.Offset < 0 || entry.Length < 0 || entry.Offset > file.Table - entry.Length)
        {
            return null;
        }

        var list = new Block[entry.Length / Block.Bytes];
        content.Position = entry.Offset;
        content.ReadExactly(MemoryMarshal.AsBytes(list.AsSpan()));
        return file.ChecksumOf(list, share) == entry.Checksum ? list : null;
    }

    /// <summary>Adds as many blocks of a file as fit. Returns false if the file is lost.</summary>
    private bool TryAdd(IScratchFiles files, ShareRequest request, ShuffleFile file)
    {
        try
        {
            using var content = files.OpenRead(request.Group, file.Name);
            if (content is null || ReadList(content, file, request.Share) is not { } list)
            {
                return false;
            }

            for (; NextBlock < list.Length; NextBlock++)
            {
                var block = list[NextBlock];
                if (block.Length > request.BytesMax - Bytes.Length)
                {
                    return true;
                }

                var bytes = _rented.AsSpan(Bytes.Length, block.Length);
                content.Position = block.Offset;
                content.ReadExactly(bytes);
                if (Crc32C.Of(bytes) != block.Checksum)
                {
                    return false;
                }

                Bytes = _rented.AsMemory(0, Bytes.Length + block.Length);
            }

            NextBlock = 0;
            Ends.Add(Bytes.Length);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
