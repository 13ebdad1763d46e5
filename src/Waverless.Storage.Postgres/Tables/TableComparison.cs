using System.Text;
using Waverless.Kv;
using Waverless.Storage.Apply;

namespace Waverless.Storage.Postgres.Tables;

/// <summary>Compares the rows of a partition with its values, one page at a time.</summary>
internal sealed class TableComparison(TableStore store, PartitionCopy copy, TableClaim claim)
{
    /// <summary>Selects the stored keys whose rows <see cref="FillAsync"/> does not change.</summary>
    public Predicate<byte[]>? Skips { get; init; }

    /// <summary>Deletes the rows whose values have changed or are gone. Needs no entity type.</summary>
    public async Task PruneAsync()
    {
        await foreach (var page in store.ReadAsync(copy.Number))
        {
            using var snapshot = copy.Read();
            var outdated = page.Where(row =>
                snapshot.Find(row.StoredKey) is not { } stored
                || (long)StoredValue.Revision(stored) != row.Revision
            );
            await store.WriteAsync(
                claim,
                outdated.Select(row => new TableRow(row.Partition, row.StoredKey))
            );
        }
    }

    /// <summary>Corrects the existing rows, and adds the missing rows.</summary>
    /// <param name="table">The table.</param>
    /// <param name="converter">Creates the rows.</param>
    /// <param name="afterPage">Runs other work of the table.</param>
    public async Task FillAsync(EntityTable table, RowConverter converter, Func<Task> afterPage)
    {
        await foreach (var page in store.ReadAsync(copy.Number))
        {
            await CorrectAsync(page, converter);
            await afterPage();
        }

        byte[][] prefixes =
        [
            table.Kind.Pattern.LiteralPrefix.ToArray(),
            Encoding.ASCII.GetBytes(TenantKeys.Prefix),
        ];
        foreach (var prefix in prefixes)
        {
            for (
                var from = prefix;
                ListKeys(prefix, from) is [.., var last] keys;
                from = [.. last, 0]
            )
            {
                if (keys.Where(key => table.Matches(key)).ToArray() is [_, ..] own)
                {
                    var missing = await store.FindMissingAsync(copy.Number, own);
                    await CorrectAsync(
                        missing.Select(key => new TableRow(copy.Number, key)),
                        converter
                    );
                }

                await afterPage();
            }
        }
    }

    private List<byte[]> ListKeys(byte[] prefix, byte[] from)
    {
        using var snapshot = copy.Read();
        return snapshot.ListKeys(prefix, from, TableStore.RowsMax);
    }

    private async Task CorrectAsync(IEnumerable<TableRow> rows, RowConverter converter)
    {
        using var snapshot = copy.Read();
        await store.WriteAsync(
            claim,
            from old in rows
            where Skips?.Invoke(old.StoredKey) != true
            let row = converter.Convert(old.Partition, old.StoredKey, snapshot.Find(old.StoredKey))
            where row.Revision != old.Revision || row.Hash != old.Hash
            select row
        );
    }
}
