using Waverless.Kv;

namespace Waverless.Storage.Apply;

public sealed class KnownValuesTests
{
    [Fact]
    public void A_commit_updates_only_headers_that_are_already_cached()
    {
        var known = new ValueHeaderCache(new(long.MaxValue));
        known.Add("put"u8, new OldValue(1, 0, 5));
        known.Add("until"u8, null);
        known.Add("deleted"u8, new OldValue(1, 0, 5));
        var commit = new Commit();
        commit.Put("put"u8, "abc"u8);
        commit.PutUntil("until"u8, "a"u8, 99);
        commit.Delete("deleted"u8);
        commit.Put("other"u8, "x"u8);
        commit.Put("until"u8, "of the platform"u8, KeyArea.System);

        known.Apply(commit, revision: 7);

        Assert.True(known.TryGet("put"u8, out var header));
        Assert.Equal(new OldValue(7, 0, 3), header);
        Assert.True(known.TryGet("until"u8, out header));
        Assert.Equal(new OldValue(7, 99, 1), header);
        Assert.False(known.TryGet("deleted"u8, out _));
        Assert.False(known.TryGet("other"u8, out _));
    }

    [Fact]
    public void Adding_a_key_to_a_full_cache_evicts_all_other_keys()
    {
        var known = new ValueHeaderCache(new(long.MaxValue));
        for (var key = 0; key < ValueHeaderCache.KeysMax; key++)
        {
            known.Add(BitConverter.GetBytes(key), null);
        }

        Assert.Equal(ValueHeaderCache.KeysMax, known.Count);
        known.Add("one more"u8, null);
        Assert.Equal(1, known.Count);
    }

    [Fact]
    public void The_caches_of_all_partitions_share_one_limit()
    {
        var shared = new SharedBytes(100_000);
        var caches = Enumerable.Range(0, 100).Select(_ => new ValueHeaderCache(shared)).ToList();
        for (var key = 0; key < 100; key++)
        {
            caches.ForEach(cache =>
                cache.Add([.. BitConverter.GetBytes(key), .. new byte[996]], null)
            );
        }

        Assert.InRange(caches.Sum(cache => cache.Count), 0, 100);
        caches.ForEach(cache => cache.Clear());
        Assert.Equal(0, shared.Used);
    }
}
