using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Entities;

/// <summary>The tasks of one function change entities at the same time.</summary>
public sealed class ConcurrentChangeTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_update_is_lost_and_the_indexes_stay_exact(bool isInjected)
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/count",
                async (FunctionContext context, [FromKeyedServices("shop")] IKvStore store) =>
                {
                    await context.SaveAsync(new Tally(0, 0));
                    await AllAsync(async _ =>
                        await (
                            isInjected
                                ? store.UpdateAsync(Tally.KeyOf(0), Increase)
                                : context.UpdateAsync(Tally.KeyOf(0), Increase)
                        )
                    );
                    await AllAsync(async id => await context.TrySaveAsync(new Tally(id, -1)));
                },
                f => f.Writes<Tally>()
            )
        );

        await host.CompleteAsync("shop/count");

        var all = host.Store("shop").Query<Tally>().OrderBy(Tally.By.Count).AllAsync();
        Assert.Equal([-1, 20], await all.Select(one => one.Count).ToListAsync());

        static Task AllAsync(Func<int, Task> change) =>
            Task.WhenAll(Enumerable.Range(1, 20).Select(id => Task.Run(() => change(id))));

        // The pause lets another task read the same value.
        static Tally Increase(Tally old)
        {
            Thread.Sleep(2);
            return old with { Count = old.Count + 1 };
        }
    }

    [Fact]
    public async Task A_condition_on_an_own_write_fails_after_a_later_write()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/count",
                async (FunctionContext context) =>
                {
                    await context.SetAsync("n", ""u8);
                    var empty = (await context.GetAsync("n"))!.Value.Number;
                    await context.SetAsync("n", ""u8);
                    Assert.False(await SwapAsync(empty, "lost"));
                    var read = (await context.GetAsync("n"))!.Value.Number;
                    Assert.Equal(read, (await context.ScanAsync("n").SingleAsync()).Number);
                    using var blob = await context.OpenBlobReadAsync("n");
                    Assert.Equal(read, blob!.Number);
                    Assert.True(await SwapAsync(read, "1"));
                    Assert.False(await SwapAsync(read, "lost"));
                    Assert.True(await SwapAsync((await context.GetAsync("n"))!.Value.Number, "2"));

                    async Task<bool> SwapAsync(ulong number, KvKey value)
                    {
                        var batch = new KvBatch().RequireRevision("n", number).Set("n", value.Span);
                        return (await context.CommitAsync(batch)).IsCommitted;
                    }
                },
                f => f.Writes("n").Reads("n{*}").Reads("n")
            )
        );

        await host.CompleteAsync("shop/count");

        Assert.Equal("2", await host.Store("shop").GetTextAsync("n"));
    }

    [Fact]
    public async Task A_decorator_can_change_another_entity_during_a_change()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/count",
                async ([FromKeyedServices("shop")] IKvStore store) =>
                {
                    await Auditor.Of(store).SaveAsync(new Tally(1, 1));
                },
                f => f.Writes<Tally>()
            )
        );

        await host.CompleteAsync("shop/count");

        Assert.Equal(2, await host.Store("shop").Query<Tally>().CountAsync());
    }

    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    internal class Auditor : DispatchProxy
    {
        private IKvStore _inner = null!;

        public static IKvStore Of(IKvStore inner)
        {
            var store = Create<IKvStore, Auditor>();
            ((Auditor)store)._inner = inner;
            return store;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            args is [KvBatch batch, _]
                ? new ValueTask<CommitResult>(AuditAsync(batch))
                : targetMethod!.Invoke(_inner, args);

        private async Task<CommitResult> AuditAsync(KvBatch batch)
        {
            await _inner.SaveAsync(new Tally(2, 2));
            return await _inner.CommitAsync(batch);
        }
    }
}

[Entity("tally_{Id}")]
internal sealed partial record Tally(int Id, [property: Index(IsUnique = true)] int Count);
