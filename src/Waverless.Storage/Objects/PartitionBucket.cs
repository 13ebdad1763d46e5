using System.Text;
using Waverless.Kv;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Log = Waverless.Storage.Diagnostics.Log;

namespace Waverless.Storage.Objects;

/// <summary>Prepares and deletes the objects of a partition in the bucket, for one request.</summary>
/// <remarks>
/// The bucket is never listed. The partition deletes only objects that its own records name. All methods
/// throw <see cref="StorageException"/>, or <see cref="KvWriteException"/> if a commit fails.
/// </remarks>
/// <param name="context">The engine.</param>
/// <param name="partition">The partition.</param>
/// <param name="request">The commit whose fences also apply to the commits of this class.</param>
/// <param name="ct">Cancels the request.</param>
internal sealed class PartitionBucket(
    EngineContext context,
    Partition partition,
    Commit request,
    CancellationToken ct
)
{
    /// <summary>Number of objects that are deleted at the same time.</summary>
    private const int DeletionsMax = 32;

    private ObjectPlaces Places => context.Objects;

    /// <summary>Returns the partition's prefix, and creates one if the partition has none.</summary>
    public async ValueTask<Guid> OpenHomeAsync()
    {
        while (true)
        {
            var home = LoadHome();
            if (home is null || !IsOwn(home))
            {
                await ObjectFormat.RequireAsync(context);
                var incarnation = partition.Identity.Incarnation;
                var created = new BucketHome(
                    Guid.NewGuid(),
                    incarnation,
                    partition.Log is not null,
                    false
                );
                await ReplaceAsync(home, created);
            }
            else if (!home.HasMarker)
            {
                var content = Encoding.UTF8.GetBytes(partition.Id.ToString());
                await Places.RequireBucket().WriteAsync(home.Marker, content, ct);
                await ReplaceAsync(home, home with { HasMarker = true });
            }
            else
            {
                await RequireBucketAsync(home);
                return home.Id;
            }
        }
    }

    /// <summary>Records objects as unused before they are written. Their commit undoes this.</summary>
    public async ValueTask AnnounceAsync(IEnumerable<(ObjectId Id, byte[] Owner)> objects)
    {
        var commit = NewCommit();
        foreach (var (id, owner) in objects)
        {
            var value = UnusedObject.ValueOf(request.StoreTimeMs, owner);
            commit.Put(UnusedObject.KeyOf(id), value, KeyArea.System);
        }

        await CommitAsync(commit);
    }

    /// <summary>Deletes an object whose commit has failed.</summary>
    public ValueTask AbandonAsync(ObjectId id) =>
        DeleteAsync(new KvKey(UnusedObject.KeyOf(id)), static _ => true, isErasure: false);

    /// <summary>Deletes the unused objects that an erasure covers.</summary>
    public ValueTask EraseAsync(Predicate<UnusedObject> isErased) =>
        DeleteAsync(ObjectKeys.Unused, isErased, isErasure: true);

    /// <summary>Checks the bucket, and deletes the objects whose retention has ended.</summary>
    public async ValueTask ExpireAsync()
    {
        if (LoadHome() is not { } home)
        {
            return;
        }

        // The partition may come from another store.
        await ObjectFormat.RequireAsync(context);
        if (IsOwn(home))
        {
            await RequireBucketAsync(home);
        }

        var untilMs = request.StoreTimeMs - (long)Places.Settings!.Retention.TotalMilliseconds;
        await DeleteAsync(ObjectKeys.Unused, unused => unused.SinceMs <= untilMs, isErasure: false);
    }

    private bool IsOwn(BucketHome home) =>
        home.Incarnation == partition.Identity.Incarnation
        && home.IsInDatabase == (partition.Log is not null);

    private IKeyspaceView OpenView() =>
        partition.Queue?.OpenConfirmed() ?? context.Keyspace.OpenSnapshot();

    private BucketHome? LoadHome()
    {
        using var view = OpenView();
        return BucketHome.Load(view, partition.Keys);
    }

    private async ValueTask RequireBucketAsync(BucketHome home)
    {
        if (!home.HasMarker || Places.FoundHomes.ContainsKey(home.Id))
        {
            return;
        }

        var marker =
            await Places.RequireBucket().OpenReadAsync(home.Marker, 0, long.MaxValue, ct)
            ?? throw new StorageException(
                StorageError.Failed,
                $"storage: the bucket lacks the object {home.Marker}, so it is not the bucket of "
                    + $"{partition.Id}. Configure the earlier bucket, or copy all its objects to this one"
            );
        await marker.Stream.DisposeAsync();
        Places.FoundHomes[home.Id] = true;
    }

    private ValueTask ReplaceAsync(BucketHome? stored, BucketHome home)
    {
        var commit = NewCommit();
        Repartitioning.LayoutStore.Require(commit, ObjectKeys.Home.Span, stored?.Number ?? 0);
        commit.Put(ObjectKeys.Home.Span, home.Encode(), KeyArea.System);
        return CommitAsync(commit);
    }

    private async ValueTask DeleteAsync(KvKey prefix, Predicate<UnusedObject> isDue, bool isErasure)
    {
        var range = KvRange.Prefix(prefix);
        for (KvKey? next = range.From; next is { } from; )
        {
            KvPage page;
            using (var view = OpenView())
            {
                page = Scan(view, range.ContinueAt(from));
            }

            var due = page
                .Entries.Select(UnusedObject.Read)
                .Where(unused => isDue(unused) && !Places.Writing.ContainsKey(unused.Id))
                .ToList();
            if (due.Count > 0)
            {
                await DeleteAsync(due, isErasure);
            }

            next = page.Next;
        }
    }

    private async ValueTask DeleteAsync(List<UnusedObject> due, bool isErasure)
    {
        // This commit shows that the node is still the owner, so no other node can add a reference.
        await CommitAsync(NewCommit());
        var home = LoadHome() is { } stored && IsOwn(stored) ? stored : null;
        var unused = FindUnreferenced(due).ToLookup(id => id.Home == home?.Id);
        if (home is not null && unused.Contains(true))
        {
            await RequireBucketAsync(home);
        }

        foreach (var some in unused[true].Chunk(DeletionsMax))
        {
            var bucket = Places.RequireBucket();
            await Task.WhenAll(some.Select(id => bucket.DeleteAsync(NameOf(id), ct).AsTask()));
        }

        if (isErasure && unused.Contains(false))
        {
            var names = string.Join(", ", unused[false].Select(NameOf));
            Log.ForeignObjectsKept(context.Logger, partition.Id, names);
        }

        var commit = NewCommit();
        foreach (var record in due)
        {
            commit.DeleteIfRevision(UnusedObject.KeyOf(record.Id), record.Number, KeyArea.System);
        }

        await CommitAsync(commit);
    }

    /// <summary>Omits the objects that have a reference, or whose record has changed.</summary>
    private List<ObjectId> FindUnreferenced(List<UnusedObject> due)
    {
        using var view = OpenView();
        return
        [
            .. from unused in due
            let record = Scan(view, KvRange.Prefix(new KvKey(UnusedObject.KeyOf(unused.Id))))
            where record.Entries is [var found] && found.Number == unused.Number
            where !ChunkReference.Exists(view, partition.Keys, unused.Id)
            select unused.Id,
        ];
    }

    private KvPage Scan(IKeyspaceView view, KvRange range) =>
        RangeReader.Scan(
            view,
            partition.Keys,
            KeyArea.System,
            range,
            ReadTime.Of(context, partition),
            context.Limits.Kv
        );

    private string NameOf(ObjectId id) => id.NameIn(partition.Keys.Number);

    private Commit NewCommit()
    {
        var commit = request.IsRelocation ? Repartitioning.LayoutStore.NewCommit() : new Commit();
        commit.Epoch = request.Epoch;
        commit.Generation = request.Generation;
        commit.MayUseReserve = request.MayUseReserve || Erasure.Of(request) is not null;
        commit.Restamp(request.StoreTimeMs);
        return commit;
    }

    /// <summary>A failed condition is no error, because the caller reads the record again.</summary>
    private async ValueTask CommitAsync(Commit commit)
    {
        var result = await partition.Sequencer.CommitAsync(commit, ct);
        if (result.Status == CommitStatus.Unknown)
        {
            // The request itself has not taken effect.
            throw new StorageException(
                StorageError.Unavailable,
                result.Reason ?? $"{result.Status}"
            );
        }

        if (result.Status == CommitStatus.Rejected)
        {
            throw new KvWriteException(result);
        }
    }
}
