using Waverless.Events;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Logs;

public sealed class ChangedKeysTests
{
    [Fact]
    public void A_checkpoint_omits_an_event_that_began_and_ended_since_the_last_one()
    {
        var changed = new ChangedKeys(after: 4);

        Change(changed, revision: 5, isPut: true);
        Change(changed, revision: 5, isPut: false);

        Assert.Empty(changed.GetSortedKeys());
        Assert.Equal(0, changed.Bytes);
    }

    [Fact]
    public void Checkpoints_contain_exactly_the_remaining_events()
    {
        var random = new Random(1);
        HashSet<string> live = [],
            stored = [];
        for (var after = 10ul; after < 1_000; after += 5)
        {
            var changed = new ChangedKeys(after);
            for (var step = 0; step < 20; step++)
            {
                var isPut = random.Next(2) == 0;
                var key = Change(changed, after + 5 - (ulong)random.Next(10), isPut);
                _ = isPut ? live.Add(key) : live.Remove(key);
            }

            var keys = changed.GetSortedKeys().Select(key => Convert.ToHexString(key)).ToList();
            stored.ExceptWith(keys);
            stored.UnionWith(keys.Where(live.Contains));
            Assert.True(live.SetEquals(stored));
        }
    }

    private static string Change(ChangedKeys changed, ulong revision, bool isPut)
    {
        var (batch, bytes) = (new RecordBatch(), PartitionKeys.EventBytes("f"u8));
        var key = isPut ? batch.Put(bytes, 0, out _) : batch.Delete(bytes);
        new PartitionKeys(1).Event(key, EventState.Ready, "f"u8, new(0, 0, revision, 0));
        changed.AddEntry(batch.Encoded);
        return Convert.ToHexString(key[sizeof(uint)..]);
    }
}
