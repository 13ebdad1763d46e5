namespace Waverless.Kv;

public sealed class BlobOwnersTests
{
    private static readonly PartitionId P = new("shop", 0);

    private readonly BlobOwners _owners = new();

    [Fact]
    public void Only_a_commit_to_the_same_key_and_partition_touches_a_tracked_key()
    {
        _owners.Track(P, "k", "1");
        Assert.NotNull(_owners.FindTouched(Deleting("k"), P));
        Assert.Null(_owners.FindTouched(Deleting("other"), P));
        Assert.Null(_owners.FindTouched(Deleting("k"), new PartitionId("shop", 1)));
    }

    [Fact]
    public void A_key_stays_tracked_for_its_new_blob_after_the_old_blob_is_untracked()
    {
        _owners.Track(P, "k", "old");
        _owners.Track(P, "k", "new");
        _owners.Untrack(P, "k", "old");
        Assert.NotNull(_owners.FindTouched(Deleting("k"), P));
        _owners.Untrack(P, "k", "new");
        Assert.Null(_owners.FindTouched(Deleting("k"), P));
    }

    [Fact]
    public void A_blob_tracked_twice_and_untracked_twice_is_no_longer_tracked()
    {
        _owners.Track(P, "k", "1");
        _owners.Track(P, "k", "1");
        _owners.Untrack(P, "k", "1");
        _owners.Untrack(P, "k", "1");
        Assert.Null(_owners.FindTouched(Deleting("k"), P));
    }

    [Fact]
    public void At_the_limit_new_keys_are_not_tracked_until_a_key_is_untracked()
    {
        for (var i = 0; i < BlobOwners.KeysMax; i++)
        {
            _owners.Track(P, $"k{i}", $"{i}");
        }

        _owners.Track(P, "late", "new");
        Assert.Null(_owners.FindTouched(Deleting("late"), P));
        _owners.Untrack(P, "k0", "0");
        _owners.Track(P, "late", "new");
        Assert.NotNull(_owners.FindTouched(Deleting("late"), P));
    }

    [Fact]
    public void Every_key_is_touched_until_the_blobs_of_its_partition_are_known()
    {
        _owners.SetUnknown(P, isUnknown: true);
        Assert.NotNull(_owners.FindTouched(Deleting("k"), P));
        _owners.SetUnknown(P, isUnknown: false);
        Assert.Null(_owners.FindTouched(Deleting("k"), P));
    }

    private static Commit Deleting(KvKey key)
    {
        var commit = new Commit();
        commit.Delete(key.Span);
        return commit;
    }
}
