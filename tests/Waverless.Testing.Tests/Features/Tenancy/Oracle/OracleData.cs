using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using static Waverless.Testing.Tenancy.OracleHost;

namespace Waverless.Testing.Tenancy;

/// <summary>A <see cref="Deal"/> for a host without partition keys.</summary>
[Entity("deal_{Tenant}_{Id}")]
public sealed partial record PlainDeal(string Tenant, int Id, [property: Index] int Size);

/// <summary>Runs an operation on keys or entities: with the context if given, else with services.</summary>
internal sealed class OracleData(
    OracleOperation operation,
    IServiceProvider services,
    FunctionContext? context
)
{
    // Expires when no other work is due.
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(70);

    private IKvStore Store => services.GetRequiredKeyedService<IKvStore>("crm");

    private byte[] Value => Encoding.UTF8.GetBytes(operation.Value);

    // The last key names its tenant, encoded as in the key of an entity.
    private KvKey[] Keys =>
        [
            $"k_{operation.Id}",
            $"k_{operation.Id}_b",
            $"k_{operation.Id}." + $"{Deal.KeyOf(operation.Tenant, 0).Key}".Split('_')[1],
        ];

    private KvKey Key => Keys[operation.Variant % 3];

    public static string Describe(CommitResult result) => $"{result.Status} {result.Reason}";

    public async Task<string> RunAsync() =>
        operation.Kind switch
        {
            OracleKind.Set => await CommitAsync(new KvBatch().Set(Key, Value)),
            OracleKind.Get => Describe(
                await (context?.GetManyAsync(Keys) ?? Store.GetManyAsync(Keys))
            ),
            OracleKind.Expire => await CommitAsync(new KvBatch().Set(Key, Value, Lifetime)),
            OracleKind.Require => await CommitAsync(
                (
                    operation.IsOdd
                        ? new KvBatch().RequireAbsent(Key)
                        : new KvBatch().RequirePresent(Key)
                ).Set(Key, Value)
            ),
            OracleKind.Scan => await ScanAsync(),
            OracleKind.Delete => await CommitAsync(new KvBatch().Delete(Key)),
            OracleKind.DeleteRange when KvRange.Prefix(Key) is var range =>
                $"{await (context?.DeleteRangeAsync(range) ?? Store.DeleteRangeAsync(range))}",
            OracleKind.SetBlob => await SetBlobAsync(),
            OracleKind.GetBlob => await GetBlobAsync(),
            OracleKind.Lock => await LockAsync(),
            OracleKind.Misuse => (await Record.ExceptionAsync(MisuseAsync))?.Message ?? "",
            _ when operation.IsOdd => await UseAsync(
                new Contact(
                    operation.Id,
                    operation.Variant == 1 ? operation.Value : $"mail{operation.Variant}"
                ),
                Contact.KeyOf(operation.Id),
                Contact.By.Mail,
                Contact.By.Mail == "mail3"
            ),
            _ when services.GetService<ICurrentTenant>() is null => await UseAsync(
                new PlainDeal(operation.Tenant, operation.Id, operation.Variant),
                PlainDeal.KeyOf(operation.Tenant, operation.Id),
                PlainDeal.By.Size,
                PlainDeal.By.Size > 0
            ),
            _ => await UseAsync(
                new Deal(operation.Tenant, operation.Id, operation.Variant),
                Deal.KeyOf(operation.Tenant, operation.Id),
                Deal.By.Size,
                Deal.By.Size > 0
            ),
        };

    private static string Describe(IEnumerable<KvEntry?> entries) =>
        string.Join(' ', entries.Select(one => $"{one?.Key}={Text(one?.Value)}"));

    private async Task<string> CommitAsync(KvBatch batch) =>
        Describe(await (context?.CommitAsync(batch) ?? Store.CommitAsync(batch)))
        + await ScanAsync();

    private async Task<string> ScanAsync()
    {
        var pages = new List<string>();
        for (
            KvRange? rest = KvRange.Prefix("k_", operation.Id + 1) with
            {
                Reverse = operation.IsOdd,
            };
            rest is { } range;

        )
        {
            var page = await (context?.ScanAsync(range) ?? Store.ScanAsync(range));
            Assert.InRange(page.Entries.Count, 0, range.Limit);
            pages.AddRange(page.Entries.Select(entry => $"{entry.Key}"));
            rest = page.Next is { } next ? range.ContinueAt(next) : null;
        }

        return string.Join(' ', pages);
    }

    private async Task<string> SetBlobAsync()
    {
        using var content = new MemoryStream(Value);
        await (
            context?.SetBlobAsync(Key, content).AsTask()
            ?? Store.SetBlobAsync(Key, content).AsTask()
        );
        return await GetBlobAsync();
    }

    private async Task<string> GetBlobAsync()
    {
        using var blob = await (context?.OpenBlobReadAsync(Key) ?? Store.OpenBlobReadAsync(Key));
        using var reader = new StreamReader(blob?.AsStream() ?? Stream.Null);
        return await reader.ReadToEndAsync();
    }

    private async Task<string> LockAsync()
    {
        if (context is not null)
        {
            using var own = await context.LockAsync(Key);
            return await CommitAsync(new KvBatch().Set(Key, Value));
        }

        await using var held = await Store.LockAsync(Key);
        return $"{held.Key} {await CommitAsync(new KvBatch().RequireLock(held).Set(Key, Value))}";
    }

    // The errors must name keys as the tenant does.
    private Task MisuseAsync() =>
        operation.Variant switch
        {
            0 => context?.GetTextAsync("undeclared_1").AsTask()
                ?? Store.GetTextAsync("undeclared_1").AsTask(),
            1 => CommitAsync(new KvBatch().Set("undeclared_1", Value)),
            2 => context?.SetTextAsync("@other/k_0", "").AsTask() ?? Task.CompletedTask,
            3 => Store.GetJsonAsync<int>(Key).AsTask(),
            4 => Store.AddAsync(new Contact(operation.Id, "mail3")).AsTask(),
            _ => Store.UpdateAsync(Contact.KeyOf(9), old => old).AsTask(),
        };

    private async Task<string> UseAsync<T>(
        T entity,
        EntityKey<T> key,
        EntityField<T> order,
        EntityFilter<T> filter
    )
        where T : class, IEntity<T>
    {
        TimeSpan? lifetime = operation.Number % 4 == 0 ? Lifetime : null;
        var result = await (
            (operation.Kind, operation.Number % 3) switch
            {
                (OracleKind.Query, _) => default,
                (OracleKind.Save, _) => context?.TrySaveAsync(entity, lifetime)
                    ?? Store.TrySaveAsync(entity, lifetime),
                (_, 0) => context?.TryAddAsync(entity) ?? Store.TryAddAsync(entity),
                (_, 1) => context?.TryUpdateAsync(key, _ => entity)
                    ?? Store.TryUpdateAsync(key, _ => entity),
                _ => context?.DeleteAsync(key) ?? Store.DeleteAsync(key),
            }
        );
        var query = context?.Query<T>() ?? Store.Query<T>();
        List<object?> seen =
        [
            Describe(result),
            await (context?.GetAsync(key) ?? Store.GetAsync(key)),
            await query.CountAsync(),
            await query.Where(filter).CountAsync(),
            .. (await query.OrderByDescending(order).PageAsync(1, 2)).Items,
        ];
        string? cursor = null;
        do
        {
            (var items, cursor) = await query.OrderBy(order).PageAfterAsync(cursor, 1);
            seen.Add(string.Concat(items));
        } while (cursor is not null);

        return string.Join('|', seen)
            .Replace(nameof(PlainDeal), nameof(Deal), StringComparison.Ordinal);
    }
}
