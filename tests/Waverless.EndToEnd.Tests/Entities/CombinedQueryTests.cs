using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Entities;

/// <summary>Any combination of filters and orders gives the results of LINQ over a list.</summary>
public sealed class CombinedQueryTests
{
    private readonly Random _random = new(TestSeed.Value);

    [Fact]
    public async Task Mixed_directions_are_refused()
    {
        await using var host = await GuideHost.StartAsync(_ => { });
        var query = host.Store("shop").Query<Item>();

        Assert.Throws<InvalidOperationException>(() =>
            query.OrderByDescending(Item.By.Group).ThenBy(Item.By.Price)
        );
        Assert.Throws<InvalidOperationException>(() =>
            query.OrderBy(Item.By.Group).ThenByDescending(Item.By.Price)
        );
    }

    [FullRunTheory]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public async Task Random_queries_give_the_results_of_LINQ(bool isInFunction, bool isBuilt)
    {
        List<Ad> ads =
        [
            .. Enumerable
                .Range(10, 70)
                .Select(id => new Ad(
                    $"t{id % 3}",
                    id,
                    _random.Next(3),
                    id % 7 == 0 ? null : _random.Next(5),
                    id % 11 == 0 ? null : Text()
                )),
        ];
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless
                .ConfigureApp("shop", app => app.Partitions(2))
                .AddFunction(
                    "shop/query",
                    async (string tenant, FunctionContext context) =>
                    {
                        // The query must also see the function's own write.
                        await context.SaveAsync(ads[2] = ads[2] with { Title = Text() });
                        await CompareAsync(
                            context.Query<Ad>(),
                            ads.Where(ad => ad.Tenant == tenant),
                            size: 9
                        );
                    },
                    f => f.PartitionBy("tenant").Writes<Ad>()
                )
        );
        var store = host.Store("shop");
        await (
            isBuilt
                ? store.SaveManyAsync(ads)
                : store.SaveManyAsync(
                    ads.Select(ad => new PlainAd(ad.Tenant, ad.Id, ad.Kind, ad.Rank, ad.Title))
                )
        );

        for (var round = 0; round < DeepRun.Choose(50, 3_000); round++)
        {
            await (
                isInFunction ? host.CompleteAsync("shop/query", "t0")
                : round % 2 == 0 ? CompareAsync(store.Query<Ad>().AcrossPartitions(), ads, size: 4)
                : CompareAsync(
                    store.Query<Ad>().Where(Ad.By.Tenant == "t1"),
                    ads.Where(ad => ad.Tenant == "t1"),
                    size: 2
                )
            );
        }
    }

    private async Task CompareAsync(EntityQuery<Ad> query, IEnumerable<Ad> ads, int size)
    {
        for (var count = _random.Next(4); count > 0; count--)
        {
            var (number, text) = (
                _random.Next(4),
                ads.LastOrDefault(_ => _random.Next(4) == 0)?.Title ?? Text()
            );
            var prefix = text[..Math.Min(text.Length, 91 + number)].TrimEnd('\uFFFD');
            int? Order(Ad ad) => ad.Title is null ? null : string.CompareOrdinal(ad.Title, text);
            (query, ads) = _random.Next(11) switch
            {
                0 => (query.Where(Ad.By.Kind == number), ads.Where(ad => ad.Kind == number)),
                1 => (query.Where(Ad.By.Rank == null), ads.Where(ad => ad.Rank == null)),
                2 => (query.Where(Ad.By.Rank <= number), ads.Where(ad => ad.Rank <= number)),
                3 => (query.Where(Ad.By.Kind > 0), ads.Where(ad => ad.Kind > 0)),
                4 => (query.Where(Ad.By.Title == text), ads.Where(ad => Order(ad) == 0)),
                5 => (query.Where(Ad.By.Title < text), ads.Where(ad => Order(ad) < 0)),
                6 => (query.Where(Ad.By.Title <= text), ads.Where(ad => Order(ad) <= 0)),
                7 => (query.Where(Ad.By.Title > text), ads.Where(ad => Order(ad) > 0)),
                8 => (query.Where(Ad.By.Title >= text), ads.Where(ad => Order(ad) >= 0)),
                9 when !prefix.Contains('\uFFFD') => (
                    query.Where(Ad.By.Title!.StartsWith(prefix)),
                    ads.Where(ad => ad.Title?.StartsWith(prefix, StringComparison.Ordinal) == true)
                ),
                _ => (query.Where(ad => ad.Id % 4 != number), ads.Where(ad => ad.Id % 4 != number)),
            };
        }

        var order = _random.Next(6);
        query = order switch
        {
            0 => query,
            1 => query.OrderBy(Ad.By.Title).ThenBy(Ad.By.Rank),
            2 => query.OrderByDescending(Ad.By.Title),
            3 => query.OrderBy(Ad.By.Kind).ThenBy(Ad.By.Title),
            4 => query.OrderByDescending(Ad.By.Rank).ThenByDescending(Ad.By.Title),
            _ => query.OrderBy(Ad.By.Rank),
        };
        var all = await query.AllAsync().ToListAsync();
        var texts = StringComparer.Ordinal;
        Assert.Equal(ads, all.OrderBy(ad => ad.Id));
        Assert.Equal(
            order switch
            {
                0 => all.AsEnumerable(),
                1 => all.OrderBy(ad => ad.Title, texts).ThenBy(ad => ad.Rank),
                2 => all.OrderByDescending(ad => ad.Title, texts),
                3 => all.OrderBy(ad => ad.Kind).ThenBy(ad => ad.Title, texts),
                4 => all.OrderByDescending(ad => ad.Rank).ThenByDescending(ad => ad.Title, texts),
                _ => all.OrderBy(ad => ad.Rank),
            },
            all
        );
        Assert.Equal(all.Count, await query.CountAsync());
        var page = await query.PageAsync(2, size);
        Assert.Equal(all.Skip(size).Take(size), page.Items);
        Assert.Equal(all.Count > 2 * size, page.HasMore);
        var cursor = default(string);
        foreach (var expected in all.Chunk(size))
        {
            (var items, cursor) = await query.PageAfterAsync(cursor, size);
            Assert.Equal(expected, items);
        }

        Assert.Null(cursor);
    }

    // The lengths surround the point at which an index truncates a text.
    private string Text() =>
        new string("xy"[_random.Next(2)], _random.GetItems([1, 92, 93, 99, 120, 120], 1)[0])
        + _random.GetString("az \uFFFD", _random.Next(4));
}

[Entity("ad_{Tenant}_{Id}", PartitionBy = nameof(Tenant))]
[Index(nameof(Kind), nameof(Title)), Index(nameof(Title), nameof(Rank))]
internal sealed partial record Ad(
    string Tenant,
    int Id,
    int Kind,
    [property: Index] int? Rank,
    string? Title
);

[Entity("ad_{Tenant}_{Id}", PartitionBy = nameof(Tenant))]
internal sealed partial record PlainAd(string Tenant, int Id, int Kind, int? Rank, string? Title);
