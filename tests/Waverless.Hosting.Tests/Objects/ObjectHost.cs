using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting.Support;
using Waverless.Kv;
using Waverless.Maintenance;

namespace Waverless.Hosting.Objects;

/// <summary>Starts nodes with data folders, and writes and reads the blobs of the app "app".</summary>
internal static class ObjectHost
{
    public const int Large = 600_000;

    public static readonly PartitionId Partition = new("app", 0);

    public static Task<TestNode> StartAsync(
        string folder,
        IObjectStore? bucket = null,
        Action<IWaverlessBuilder>? more = null
    ) =>
        TestNode.StartAsync(waverless =>
        {
            waverless
                .AddFunction("app/put", () => { }, f => f.Rpc().Writes("photo_{}"))
                .Configure(options => options.DataFolder = folder);
            if (bucket is not null)
            {
                waverless.UseObjectStore(_ => bucket);
            }

            more?.Invoke(waverless);
        });

    public static byte[] Content(int seed, int bytes = Large)
    {
        var content = new byte[bytes];
        new Random(seed).NextBytes(content);
        return content;
    }

    public static string[] FilesIn(string dataFolder)
    {
        var objects = Path.Combine(dataFolder, "store", "objects");
        return Directory.Exists(objects)
            ? Directory.GetFiles(objects, "*", SearchOption.AllDirectories)
            : [];
    }

    public static async Task<byte[]> ReadAllAsync(KvBlobReader reader)
    {
        using var into = new MemoryStream();
        await reader.CopyToAsync(into);
        return into.ToArray();
    }

    public static async Task PutAsync(this TestNode node, string key, int seed, int bytes = Large)
    {
        using var content = new MemoryStream(Content(seed, bytes));
        var result = await node.Store("app").SetBlobAsync(key, content);
        Assert.True(result.IsCommitted, result.Reason);
    }

    public static async Task<byte[]> ReadAsync(this TestNode node, string key)
    {
        using var reader = await node.Store("app").OpenBlobReadAsync(key);
        return await ReadAllAsync(reader!);
    }

    public static async Task AssertHasAsync(
        this TestNode node,
        string key,
        int seed,
        int bytes = Large
    ) =>
        Assert.True(
            (await node.ReadAsync(key)).SequenceEqual(Content(seed, bytes)),
            $"'{key}' differs"
        );

    public static async Task<IReadOnlyList<string>> CheckAsync(this TestNode node) =>
        (await node.Services.GetRequiredService<IStoreMaintenance>().VerifyAsync()).Defects;

    /// <summary>Waits until the store has only the records of a number of blobs.</summary>
    public static Task CollectedAsync(this TestNode node, int blobs) =>
        Eventually.HoldsAsync(async () =>
            await CountAsync(node, BlobKeys.Owners()) == blobs
            && await CountAsync(node, BlobKeys.DeletionMarks()) == 0
        );

    private static async Task<int> CountAsync(TestNode node, KvRange range)
    {
        var count = 0;
        foreach (var partition in node.Node.Engine.Partitions)
        {
            var records = new RecordReader(node.Node.Engine, partition);
            count += (await records.ReadRangeAsync(range, default)).Count;
        }

        return count;
    }
}
