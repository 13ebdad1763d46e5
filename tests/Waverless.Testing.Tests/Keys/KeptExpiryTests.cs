using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing.Keys;

[Entity("code_{Id}")]
public sealed partial record ExpiringCode(int Id, [property: Index] int Tries);

/// <summary>An update changes the expiry of an entity only if it names one.</summary>
public sealed class KeptExpiryTests
{
    // Saves with and without a lifetime, and updates that keep, name or remove the expiry.
    private static readonly Gen<string> Changes = Gen.String[Gen.Char["SsuuUr"], 1, 5];

    [Theory]
    [InlineData("host")]
    [InlineData("functions")]
    [InlineData("one transaction")]
    public async Task An_entity_and_its_index_expire_as_the_last_write_with_a_rule_says(
        string writer
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "shop/change",
                (string changes, IKvStore store) => ChangeAsync(store, changes),
                f => f.Rpc().Writes<ExpiringCode>()
            )
        );
        var store = host.Store("shop");

        await Changes
            .Seeded()
            .SampleAsync(
                async changes =>
                {
                    await store.SaveAsync(new ExpiringCode(1, 0), TimeSpan.FromHours(1));
                    switch (writer)
                    {
                        case "host":
                            await ChangeAsync(store, changes);
                            break;
                        case "functions":
                            foreach (var change in changes)
                            {
                                await host.Invoke("shop/change", $"{change}");
                            }

                            break;
                        default:
                            await host.Invoke("shop/change", changes);
                            break;
                    }

                    var hours = ("-" + changes).TrimEnd('u')[^1] switch
                    {
                        '-' => 1,
                        'S' => 2,
                        'U' => 3,
                        _ => int.MaxValue,
                    };
                    for (var hour = 0; hour < 4; hour++)
                    {
                        var indexed = await store
                            .Query<ExpiringCode>()
                            .Where(ExpiringCode.By.Tries >= 0)
                            .AllAsync()
                            .CountAsync();
                        Assert.Equal(
                            hour < hours,
                            await store.GetAsync(ExpiringCode.KeyOf(1)) is not null
                        );
                        Assert.Equal(hour < hours ? 1 : 0, indexed);
                        await host.AdvanceAsync(TimeSpan.FromMinutes(61));
                    }
                },
                iter: 25,
                threads: 1
            );
    }

    private static async Task ChangeAsync(IKvStore store, string changes)
    {
        foreach (var change in changes)
        {
            TimeSpan? lifetime = change switch
            {
                'S' => TimeSpan.FromHours(2),
                'U' => TimeSpan.FromHours(3),
                'r' => Timeout.InfiniteTimeSpan,
                _ => null,
            };
            await (
                change is 'S' or 's'
                    ? store.SaveAsync(new ExpiringCode(1, 0), lifetime)
                    : store.UpdateAsync(
                        ExpiringCode.KeyOf(1),
                        code => code with { Tries = code.Tries + 1 },
                        lifetime
                    )
            );
        }
    }
}
