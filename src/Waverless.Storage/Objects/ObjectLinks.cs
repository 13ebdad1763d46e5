using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Native;

namespace Waverless.Storage.Objects;

/// <summary>Creates checkpoints that include the files of objects.</summary>
internal static class ObjectLinks
{
    /// <summary>Creates a checkpoint of a store, with links to the files that it refers to.</summary>
    /// <exception cref="IOException">A file cannot be linked or copied.</exception>
    public static void Checkpoint(
        RocksDatabase database,
        ReaderEpochs readers,
        string store,
        string target
    )
    {
        var epoch = readers.Enter();
        try
        {
            database.Tables.Checkpoint(target);
            var objects = Path.Combine(store, FolderObjectStore.Name);
            if (Directory.Exists(objects))
            {
                Link(objects, target);
            }
        }
        finally
        {
            readers.Exit(epoch);
        }
    }

    private static void Link(string objects, string checkpoint)
    {
        using var keyspace = new RocksKeyspace(RocksDatabase.OpenReadOnly(checkpoint), checkpoint);
        foreach (var file in Directory.EnumerateFiles(objects, "*", SearchOption.AllDirectories))
        {
            var name = Path.GetRelativePath(objects, file);
            if (
                ObjectId.ParseFile(name) is var (number, id)
                && ChunkReference.Exists(keyspace, new PartitionKeys(number), id)
            )
            {
                var link = Path.Combine(checkpoint, FolderObjectStore.Name, name);
                Directory.CreateDirectory(Path.GetDirectoryName(link)!);
                HardLink.CreateOrCopy(file, link);
            }
        }
    }
}
