namespace Waverless.Cli.Dev.Apps;

/// <summary>Watches the files of apps and queues an app when one of its files changes.</summary>
internal sealed class AppWatcher : IDisposable
{
    private readonly FileSystemWatcher _files;
    private readonly AppFolders _apps;
    private readonly ChangeQueue _queue;

    public AppWatcher(string root, AppFolders apps, ChangeQueue queue)
    {
        (_apps, _queue) = (apps, queue);
        _files = new FileSystemWatcher(root)
        {
            IncludeSubdirectories = true,
            NotifyFilter =
                NotifyFilters.FileName
                | NotifyFilters.DirectoryName
                | NotifyFilters.LastWrite
                | NotifyFilters.Size,
        };
        _files.Changed += (_, change) => OnChanged(change.FullPath);
        _files.Created += (_, change) => OnChanged(change.FullPath);
        _files.Deleted += (_, change) => OnChanged(change.FullPath);
        _files.Renamed += (_, change) => OnChanged(change.FullPath);
        _files.Error += (_, _) => QueueAll();
        _files.EnableRaisingEvents = true;
    }

    public void Dispose() => _files.Dispose();

    private void OnChanged(string file)
    {
        if (_apps.OwnerOf(file) is { } app)
        {
            _queue.Add(app);
        }
    }

    /// <summary>Queues all apps. Called when the watcher has lost events.</summary>
    private void QueueAll()
    {
        foreach (var app in _apps.Find())
        {
            _queue.Add(app);
        }
    }
}
