using Waverless.Kv;
using Waverless.Maintenance;

namespace Waverless.Testing.Contracts.Storage;

/// <summary>Limits of range conditions and counters.</summary>
internal sealed class StoreBoundContract : StorageContract
{
    /// <summary>Value of CommitCheck.RangeLookbackMax.</summary>
    private const int LookbackMax = 10_000;

    [Case]
    public async Task A_range_condition_older_than_the_lookback_limit_fails()
    {
        RequireBuiltIn();
        await PutAsync("in", "x");
        for (var i = 0; i < LookbackMax; i++)
        {
            await CommittedAsync(c => c.Put("beside"u8, "x"u8));
        }

        await CommittedAsync(c => Require(c, since: 1));
        var since = await PutAsync("beside", "y") - LookbackMax;
        await CommittedAsync(c => Require(c, since));
        var failed = await CommitAsync(c => Require(c, since));
        Assert.Equal(CommitStatus.ConditionFailed, failed.Status);

        static void Require(Commit c, ulong since)
        {
            c.RequireRangeUnchanged("i"u8, "j"u8, since);
            c.Put("beside"u8, "z"u8);
        }
    }

    [Case]
    public async Task Statistics_are_exact_below_CountedMax_and_estimated_above()
    {
        RequireBuiltIn();
        const int PerCommit = 1_000;
        for (var i = 0; i < SizeEstimate.CountedMax / PerCommit - 1; i++)
        {
            await FillAsync(i, PerCommit);
        }

        await FillAsync(99, PerCommit - 1);
        var keys = await KeysAsync();
        Assert.Equal((SizeEstimate.CountedMax - 1, true), ((int)keys.Count, keys.IsExact));
        for (var i = 0; i < 10; i++)
        {
            await FillAsync(200 + i, PerCommit);
        }

        keys = await KeysAsync();
        Assert.False(keys.IsExact);
        Assert.InRange(keys.Count, SizeEstimate.CountedMax, 10 * SizeEstimate.CountedMax);
    }

    private ValueTask<ulong> FillAsync(int commit, int keys) =>
        CommittedAsync(c =>
        {
            for (var i = 0; i < keys; i++)
            {
                c.Put(B($"{commit:D4}.{i:D6}"), new byte[100]);
            }
        });

    private async Task<SizeEstimate> KeysAsync() =>
        (await Require<IStoreMaintenance>().GetStatisticsAsync(Ct)).Partitions[0].Keys;
}
