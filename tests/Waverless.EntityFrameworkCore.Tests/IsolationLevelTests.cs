using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Support;
using Waverless.OutboxNode;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

public sealed class IsolationLevelTests(Databases databases)
{
    public static TheoryData<string> All => HostSendTests.All;

    [Theory, MemberData(nameof(All))]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task Another_isolation_level_is_refused_with_advice_for_the_provider(
        string provider
    )
    {
        string? name = null;
        await using var shop = await StartAsync(
            databases,
            provider,
            waverless =>
                waverless.AddFunction(
                    "shop/f",
                    async (string how, ShopDb db) =>
                    {
                        name = db.Database.ProviderName;
                        await db.Database.BeginTransactionAsync(IsolationLevel.Snapshot);
                    },
                    f => f.OnMessage().Retry(attempts: 1)
                )
        );

        var error = await shop.RunAsync("f", "snapshot");

        var advice = name switch
        {
            "Microsoft.EntityFrameworkCore.Sqlite" => "concurrency token",
            "Microsoft.EntityFrameworkCore.SqlServer" => "UPDLOCK",
            _ => "FOR UPDATE",
        };
        Assert.Contains(advice, error, StringComparison.Ordinal);
    }
}
