using Waverless.Cluster.Messages.Wire;
using Waverless.Kv.Transfer;

namespace Waverless.Cluster.Balancing;

/// <summary>Converts between measurements and the reports that nodes publish.</summary>
internal static class LoadReports
{
    /// <summary>Load below which a shard is not reported, so that an idle node writes nothing.</summary>
    private const double LoadMin = 0.001;

    /// <param name="loads">The measurement of this node.</param>
    /// <param name="bytesOf">Returns the size of this node's copy of a shard.</param>
    public static ShardLoadReport Encode(ShardLoads loads, Func<int, long> bytesOf) =>
        new()
        {
            Shards =
            {
                from shard in Enumerable.Range(0, Shards.Count)
                let isFixed = loads.IsFixed[shard] || bytesOf(shard) > BalanceLimits.ShardBytesMax
                where isFixed || loads.Load[shard] >= LoadMin || loads.Messages[shard] >= 1
                select new ReportedShard
                {
                    Shard = (uint)shard,
                    Load = (float)loads.Load[shard],
                    Messages = (float)loads.Messages[shard],
                    IsFixed = isFixed,
                },
            },
            Links =
            {
                loads
                    .Links.Where(link => link.Value >= 1)
                    .OrderByDescending(link => link.Value)
                    .Take(BalanceLimits.LinksMax)
                    .Select(link => new ReportedLink
                    {
                        One = (uint)link.Key.One,
                        Other = (uint)link.Key.Other,
                        Messages = (float)link.Value,
                    }),
            },
        };

    /// <summary>Adds the reports of all nodes. The functions of a shard can run on any node.</summary>
    public static ShardLoads Sum(IEnumerable<ShardLoadReport> reports)
    {
        var sum = new ShardLoads();
        foreach (var report in reports)
        {
            foreach (var item in report.Shards.Where(item => item.Shard < Shards.Count))
            {
                sum.Load[item.Shard] += item.Load;
                sum.Messages[item.Shard] += item.Messages;
                sum.IsFixed[item.Shard] |= item.IsFixed;
            }

            foreach (var link in report.Links.Where(l => l.One < l.Other && l.Other < Shards.Count))
            {
                var pair = ((int)link.One, (int)link.Other);
                sum.Links[pair] = sum.Links.GetValueOrDefault(pair) + link.Messages;
            }
        }

        return sum;
    }
}
