using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Storage.Native;

namespace Waverless.Hosting.Admission;

/// <summary>
/// Keeps the mark of a data folder in a file. The node must have locked the folder's store.
/// </summary>
internal sealed class FolderMark : IMarkedStore
{
    public const string FileName = "environment.json";

    private readonly string _folder;
    private readonly TriggerSwitch _triggers;
    private readonly IObjectEngine _objects;
    private readonly bool _isNew;

    /// <summary>Must be called before the node creates its store.</summary>
    public FolderMark(string folder, TriggerSwitch triggers, IObjectEngine objects)
    {
        _folder = Path.TrimEndingDirectorySeparator(folder);
        _triggers = triggers;
        _objects = objects;
        _isNew = !StoppedStore.ExistsIn(folder);
    }

    public string MarkLocation => Path.Combine(_folder, FileName);

    public async Task<StoreState> ReadAsync() =>
        new(
            new(_folder, FileBirth.Of(NodeFolders.StoreOf(_folder))),
            File.Exists(MarkLocation) ? await File.ReadAllBytesAsync(MarkLocation) : null,
            _isNew
        );

    public Task<List<(long Node, long Heartbeat)>> ReadHeartbeatsAsync() =>
        Task.FromResult<List<(long Node, long Heartbeat)>>([]);

    public async Task<bool> TryMarkAsync(StoreState found, byte[] mark, bool pauses)
    {
        // A store without its mark can be a copy too.
        if (pauses || found.Mark is null)
        {
            _objects.DisownObjects();
        }

        if (pauses)
        {
            await _triggers.SetPausedAsync(true, CancellationToken.None);
        }

        AtomicFile.Write(MarkLocation, mark);
        return true;
    }
}
