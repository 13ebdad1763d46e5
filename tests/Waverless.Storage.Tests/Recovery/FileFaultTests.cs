using Waverless.Kv;

namespace Waverless.Storage.Recovery;

/// <summary>
/// Damages, truncates or deletes files of a store. Then either all acknowledged writes exist, or an
/// error reports the loss. No partition may contain a value that was not written to it. For more
/// seeds, set WAVERLESS_FAULT_SEEDS to their number and WAVERLESS_CHECK_SEED to the first one.
/// </summary>
public sealed class FileFaultTests
{
    private static readonly int First = TestSeed.Value;
    private static readonly int Seeds = Setting("WAVERLESS_FAULT_SEEDS", 40);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunFact]
    public async Task Random_file_faults_never_cause_silent_data_loss()
    {
        for (var seed = First; seed < First + Seeds; seed++)
        {
            var story = new List<string>();
            try
            {
                await RunAsync(new Random(seed), story);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                throw new InvalidOperationException(
                    $"seed {seed}: {string.Join(", ", story)}: {e.Message}",
                    e
                );
            }
        }
    }

    private static int Setting(string name, int standard) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), out var value) ? value : standard;

    private static async Task RunAsync(Random random, List<string> story)
    {
        await using var store = new DamagedStore();
        for (var life = random.Next(1, 4); life > 0; life--)
        {
            await using var engine = await store.OpenAsync();
            for (var i = random.Next(1, 120); i > 0; i--)
            {
                var partition = new PartitionId($"app{random.Next(4)}", 0);
                var value = new string((char)('a' + random.Next(26)), random.Next(1, 2000));
                await store.PutAsync(engine, partition, $"k{random.Next(30)}", value);
            }

            if (random.Next(3) == 0)
            {
                var deleted = new PartitionId($"app{random.Next(4)}", 0);
                store.Delete(engine, deleted);
                story.Add($"{deleted} deleted");
            }
        }

        Damage(store, random, story);
        var isLost = false;
        try
        {
            await using var engine = await store.OpenAsync();
            Assert.Equal(0, await store.CountLostAsync(engine));
        }
        catch (StorageException e)
        {
            story.Add(e.Message);
            isLost = true;
        }

        if (isLost)
        {
            await RepairAsync(store, story);
        }
    }

    /// <summary>
    /// Repairs the store. It must then open, or the error must say that a backup is required.
    /// </summary>
    private static async Task RepairAsync(DamagedStore store, List<string> story)
    {
        try
        {
            var report = await StoreRepair.RepairAsync(store.Folder, TimeProvider.System, Ct);
            story.Add($"repaired: {report}");
            await using var engine = await store.OpenAsync();
            await store.CountLostAsync(engine);
            await store.PutAsync(engine, new("app0", 0), "after", "repair");
        }
        catch (StorageException e)
        {
            story.Add(e.Message);
            Assert.True(
                e.Error is StorageError.Corrupted or StorageError.FolderUnusable,
                e.Message
            );
        }
    }

    private static void Damage(DamagedStore store, Random random, List<string> story)
    {
        var files = Directory
            .GetFiles(store.Folder)
            .Where(file =>
                Path.GetExtension(file) is ".log" or ".sst"
                || Path.GetFileName(file).StartsWith("MANIFEST", StringComparison.Ordinal)
                || Path.GetFileName(file) == "CURRENT"
            )
            .Where(file => new FileInfo(file).Length > 0)
            .Order(StringComparer.Ordinal)
            .ToList();
        var file = files[random.Next(files.Count)];
        var length = new FileInfo(file).Length;
        var at = random.NextInt64(length);
        switch (random.Next(3))
        {
            case 0:
                DamagedStore.Flip(file, at);
                story.Add($"{Path.GetFileName(file)} flipped at {at} of {length}");
                break;
            case 1:
                DamagedStore.Truncate(file, at);
                story.Add($"{Path.GetFileName(file)} truncated to {at} of {length}");
                break;
            default:
                File.Delete(file);
                story.Add($"{Path.GetFileName(file)} deleted");
                break;
        }
    }
}
