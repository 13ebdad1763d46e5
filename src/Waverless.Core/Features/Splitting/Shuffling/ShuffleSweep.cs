using System.Buffers;
using System.Text.Json;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>The run to which a group of scratch files belongs.</summary>
/// <param name="App">Name of the app.</param>
/// <param name="Key">Stored key of the run's record.</param>
internal sealed record FileOwner(string App, string Key);

/// <summary>Deletes the files of ended runs, for as long as this node has any files. Thread-safe.</summary>
/// <remarks>A node can miss the end of a run, and a task can write its file after that end.</remarks>
/// <param name="files">The files, with one group for each token of a run.</param>
/// <param name="stores">Returns the keys of an app. Null if the app does not exist.</param>
/// <param name="tasks">Runs the sweeps.</param>
/// <param name="stopping">Cancelled when the node stops.</param>
internal sealed class ShuffleSweep(
    IScratchFiles files,
    Func<string, AppKvStore?> stores,
    BackgroundTasks tasks,
    CancellationToken stopping
)
{
    private const string OwnerFile = "run.json";

    private readonly Lock _lock = new();
    private bool _isSweeping;

    /// <summary>Starts to sweep if an earlier process has left files.</summary>
    public void Start()
    {
        using var locked = _lock.EnterScope();
        if (ListGroups().Count > 0)
        {
            EnsureSweeping();
        }
    }

    /// <summary>Records the owner of a group. Call this before each new file.</summary>
    public void Register(string group, FileOwner owner)
    {
        using var locked = _lock.EnterScope();
        EnsureSweeping();
        using var present = files.OpenRead(group, OwnerFile);
        if (present is not { Length: > 0 })
        {
            using var file = files.Create(group, OwnerFile);
            JsonSerializer.Serialize(file, owner, ShuffleJson.Default.FileOwner);
        }
    }

    public void Delete(string group)
    {
        try
        {
            files.Delete(group);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A late task has added a file. The next sweep tries again.
        }
    }

    private void EnsureSweeping()
    {
        if (!_isSweeping)
        {
            _isSweeping = true;
            tasks.Recheck(SweepAsync);
        }
    }

    private async Task<bool> SweepAsync()
    {
        foreach (var group in ListGroups())
        {
            if (await HasEndedAsync(group))
            {
                Delete(group);
            }
        }

        lock (_lock)
        {
            _isSweeping = ListGroups().Count > 0;
            return _isSweeping;
        }
    }

    private IReadOnlyList<string> ListGroups()
    {
        try
        {
            return files.ListGroups();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The tasks report a folder that cannot be used.
            return [];
        }
    }

    private async Task<bool> HasEndedAsync(string group)
    {
        try
        {
            if (ReadOwner(group) is not { } owner || stores(owner.App) is not { } store)
            {
                return true;
            }

            var value = new ArrayBufferWriter<byte>();
            var read = await store.GetAsync(KvKey.FromString(owner.Key), value, stopping);
            var run = read.Found ? RunRecord.Decode(value.WrittenSpan) : null;
            return run is not { IsActive: true } || run.Id.Token != group;
        }
        catch (Exception failure)
            when (failure
                    is StorageException
                        or InvocationRefusedException
                        or IOException
                        or UnauthorizedAccessException
            )
        {
            return false;
        }
    }

    /// <summary>Returns null if a power failure has left the group without a readable owner.</summary>
    private FileOwner? ReadOwner(string group)
    {
        using var locked = _lock.EnterScope();
        using var file = files.OpenRead(group, OwnerFile);
        try
        {
            return file is null
                ? null
                : JsonSerializer.Deserialize(file, ShuffleJson.Default.FileOwner);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
