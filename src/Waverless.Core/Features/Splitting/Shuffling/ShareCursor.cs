using System.Diagnostics.CodeAnalysis;
using Waverless.Cluster;

namespace Waverless.Splitting;

/// <summary>Reads the ranges that one node has for a share. Fetches one remote page ahead.</summary>
internal sealed class ShareCursor : IDisposable
{
    private readonly NodeShuffle _shuffle;
    private readonly StageTask _task;
    private readonly int _pageBytes;
    private SharePage _page = new();
    private Task<SharePage>? _next;
    private int _firstFile;
    private int _endedFiles;
    private int _position;

    public ShareCursor(NodeShuffle shuffle, StageTask task, StageOutput[] outputs, int pageBytes)
    {
        _shuffle = shuffle;
        _task = task;
        _pageBytes = pageBytes;
        Outputs = outputs;
        Node = new(outputs[0].Node);
        FetchAhead();
    }

    public NodeId Node { get; }

    public StageOutput[] Outputs { get; }

    /// <summary>Why the node has not replied. Null if it has.</summary>
    public string? Error => _page.Error;

    /// <summary>The output whose file has turned out to be missing or damaged. Null if none has.</summary>
    public StageOutput? Lost => _page.Lost is [var index, ..] ? Outputs[_firstFile + index] : null;

    /// <summary>The fetch that must end before <see cref="TryTurnPage"/>. Null if there is none.</summary>
    [SuppressMessage(
        "Usage",
        "VSTHRD114",
        Justification = "Callers await only a fetch that exists."
    )]
    public Task<SharePage>? Pending => IsPageRead && _next is { IsCompleted: false } ? _next : null;

    private bool IsPageRead => _position == _page.Bytes.Length && _endedFiles == _page.Ends.Count;

    /// <summary>Continues with the next page if the current one is read. False if that page failed.</summary>
    [SuppressMessage("Usage", "VSTHRD002", Justification = "The fetch has completed.")]
    public bool TryTurnPage()
    {
        if (!IsPageRead)
        {
            return true;
        }

        _page.Dispose();
        var next = _next?.Result ?? SharePage.Read(_shuffle.Files, NextRequest());
        _firstFile += _page.Ends.Count;
        _page = next;
        _endedFiles = 0;
        _position = 0;
        if (Error is not null || Lost is not null)
        {
            return false;
        }

        FetchAhead();
        return true;
    }

    /// <summary>Copies bytes of the current file, and moves to the next file after its last byte.</summary>
    public int Read(Span<byte> into, out bool hasFileEnded)
    {
        var hasEnd = _endedFiles < _page.Ends.Count;
        var end = hasEnd ? _page.Ends[_endedFiles] : _page.Bytes.Length;
        var count = Math.Min(into.Length, end - _position);
        _page.Bytes.Span.Slice(_position, count).CopyTo(into);
        _position += count;
        hasFileEnded = hasEnd && _position == end;
        _endedFiles += hasFileEnded ? 1 : 0;
        return count;
    }

    public void Dispose() => _page.Dispose();

    private void FetchAhead() =>
        _next =
            _shuffle.IsLocal(Node) || _firstFile + _page.Ends.Count == Outputs.Length
                ? null
                : _shuffle.FetchAsync(Node, NextRequest());

    private ShareRequest NextRequest()
    {
        var rest = Outputs.Skip(_firstFile + _page.Ends.Count).Take(ShareRequest.FilesMax);
        return new(
            _task.Run.Token,
            _task.Number,
            [.. rest.Select(output => output.File)],
            _page.NextBlock,
            _pageBytes
        );
    }
}
