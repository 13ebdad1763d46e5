using Waverless.Binary;

namespace Waverless.Events;

public sealed class KeyHashTableTests
{
    [FullRunTheory]
    [InlineData(1, 2)]
    [InlineData(2, 40)]
    [InlineData(3, 20_000)]
    public void The_table_counts_like_a_dictionary(int seed, int hashes)
    {
        var (random, table) = (new Random(seed), new KeyHashTable());
        var counts = new Dictionary<(ulong, int), int>();
        for (var step = 0; step < 300_000; step++)
        {
            var (hash, tag) = (FrozenHash.Mix((ulong)random.Next(hashes)), random.Next(1, 3));
            var count = counts.GetValueOrDefault((hash, tag));
            Assert.Equal(count > 0, table.Any(hash, tag, (wanted, found) => wanted == found));
            if (random.Next(20) < (step < 50_000 ? 16 : 1))
            {
                table.Add(hash, tag);
                counts[(hash, tag)] = count + 1;
            }
            else
            {
                table.Remove(hash, tag);
                counts[(hash, tag)] = Math.Max(0, count - 1);
            }
        }
    }
}
