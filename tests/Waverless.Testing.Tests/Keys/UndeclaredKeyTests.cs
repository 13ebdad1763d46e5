using System.Collections.Concurrent;
using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing.Keys;

[Entity("member_{Name}")]
public sealed partial record ClubMember(string Name);

[Entity("member_card_{Id}")]
public sealed partial record ClubCard(int Id);

/// <summary>A key that almost matches a pattern is never passed over in silence.</summary>
public sealed class UndeclaredKeyTests
{
    private static readonly Gen<string> Names = Gen.String[Gen.Char["aaZZ77-_@.|ë"], 1, 3];

    [Theory]
    [InlineData("user_{}", "user_", "", false)]
    [InlineData("user_{}", "user_", "", true)]
    [InlineData("user_{}/mail", "user_", "/mail", false)]
    [InlineData("{}/mail", "", "/mail", false)]
    public async Task A_write_of_host_code_starts_its_trigger_or_is_refused(
        string pattern,
        string prefix,
        string suffix,
        bool isInUnit
    )
    {
        var started = new ConcurrentQueue<string>();
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                    "club/welcome",
                    (FunctionContext context) => started.Enqueue($"{context.Key}"),
                    f => f.OnSet(pattern)
                )
                .AddFunction("club/settings", () => { }, f => f.Rpc().Reads("user_{}:settings"))
        );
        var store = host.Store("club");
        var unit = host.Services.GetRequiredService<IWaverlessUnitOfWork>();
        await store.SetTextAsync("user_7:settings", "declared");
        await store.SetTextAsync("un_related", "");

        await Names
            .Where(name => prefix != "" || name[0] != '@')
            .Seeded()
            .SampleAsync(
                async name =>
                {
                    var key = prefix + name + suffix;
                    started.Clear();

                    var refusal = await Record.ExceptionAsync(async () =>
                    {
                        if (isInUnit)
                        {
                            await unit.RunAsync(
                                async (IKvStore own) => await own.SetTextAsync(key, "")
                            );
                        }
                        else
                        {
                            await store.SetTextAsync(key, "");
                        }
                    });

                    await host.RunUntilIdleAsync();
                    Assert.Equal(refusal is null ? [key] : [], started);
                    Assert.Equal(refusal is null, await store.GetTextAsync(key) is not null);
                    Assert.Contains(pattern, refusal?.Message ?? pattern, StringComparison.Ordinal);
                    await store.DeleteAsync(key);
                },
                iter: 60,
                threads: 1
            );
    }

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public async Task A_scan_returns_a_key_or_throws_unless_the_app_declares_it_for_others()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                    "club/count",
                    async (FunctionContext context) =>
                        await context.ScanAsync("user_").CountAsync(),
                    f => f.Rpc().Reads("user_{}")
                )
                .AddFunction("club/other", () => { }, f => f.Rpc().Reads("user_{}.{}"))
        );
        var store = host.Store("club");

        await Names
            .Seeded()
            .SampleAsync(
                async name =>
                {
                    await store.SetTextAsync($"user_{name}", "");
                    var parts = name.Split('.');
                    var isDeclared =
                        parts.Length <= 2
                        && parts.All(part =>
                            part != ""
                            && part.All(one => char.IsAsciiLetterOrDigit(one) || one == '-')
                        );

                    if (isDeclared)
                    {
                        Assert.Equal(parts is [_] ? 1 : 0, await host.Invoke<int>("club/count"));
                    }
                    else
                    {
                        var refusal = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
                            host.Invoke("club/count")
                        );
                        Assert.Contains("would omit", refusal.Message, StringComparison.Ordinal);
                    }

                    Assert.NotNull(await store.GetTextAsync($"user_{name}"));
                    await store.DeleteAsync($"user_{name}");
                },
                iter: 60,
                threads: 1
            );
    }

    [Fact]
    public async Task Entities_of_host_code_with_the_prefix_of_another_type_need_no_declaration()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction("club/welcome", (ClubMember member) => { }, f => f.OnSet("member_{}"))
                .AddFunction(
                    "club/count",
                    async (FunctionContext context) =>
                        await context.Query<ClubMember>().AllAsync().CountAsync(),
                    f => f.Rpc().Reads<ClubMember>()
                )
                .AddFunction(
                    "club/scan",
                    async (FunctionContext context) =>
                        await context.ScanAsync("member_").CountAsync(),
                    f => f.Rpc().Reads("member_{}")
                )
        );

        await host.Store("club").SaveAsync(new ClubMember("ann@example.org"));
        await host.Store("club").SaveAsync(new ClubCard(1));

        Assert.Equal(1, await host.Invoke<int>("club/count"));
        Assert.Equal(1, await host.Invoke<int>("club/scan"));
    }
}
