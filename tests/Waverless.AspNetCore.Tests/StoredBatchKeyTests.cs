using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Invocations.Idempotency;
using Waverless.Kv;

namespace Waverless.AspNetCore;

/// <summary>Idempotency keys of batches that 1.0.0 and 1.1.0 have stored.</summary>
public sealed class StoredBatchKeyTests
{
    [Theory]
    [InlineData("PartitionKey = ")]
    [InlineData("Debounce = , PartitionKey = , FairnessKey = ")]
    public async Task A_stored_key_matches_only_the_same_batch(string lastOptions)
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction("a/f", () => 1, f => f.OnMessage())
        );
        var store = node.Services.GetRequiredKeyedService<IKvStore>("a");
        string[] parts =
        [
            "a/f",
            "x",
            "MessageOptions { Delay = 00:00:00, Priority = Normal, IdempotencyKey = , "
                + $"OrderingKey = , {lastOptions} }}",
        ];
        byte[] content =
        [
            .. parts.SelectMany(part =>
                BitConverter.GetBytes(part.Length).Concat(Encoding.UTF8.GetBytes(part))
            ),
        ];
        var record = new KvBatch();
        record.Commit.Put(IdempotencyScope.OfBatch("1"), SHA256.HashData(content), KeyArea.System);
        var first = await store.CommitAsync(record);

        var same = await store.CommitAsync(
            new KvBatch { IdempotencyKey = "1" }.Enqueue("a/f", "x"u8)
        );
        var other = await store.CommitAsync(
            new KvBatch { IdempotencyKey = "1" }.Enqueue("a/f", "y"u8)
        );

        Assert.Equal((true, first.Revision), (same.IsCommitted, same.Revision));
        Assert.Equal(CommitRejection.IdempotencyKeyReused, other.Rejection);
    }
}
