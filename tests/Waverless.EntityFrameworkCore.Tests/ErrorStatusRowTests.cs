using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.OutboxNode;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

[ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
public sealed class ErrorStatusRowTests(Databases databases)
{
    public static TheoryData<string> All => HostSendTests.All;

    [FullRunTheory, MemberData(nameof(All))]
    public async Task Saved_rows_commit_by_the_status_of_the_response(string provider)
    {
        await using var shop = await StartAsync(
            databases,
            provider,
            waverless =>
                waverless.AddFunction(
                    "shop/f",
                    async (string how, ShopDb db) =>
                    {
                        db.Add(new Note(how));
                        await db.SaveChangesAsync();
                        var response = FunctionResponse.Empty(how.Contains("409") ? 409 : 503);
                        return how.EndsWith('!') ? response.WithCommit() : response;
                    },
                    f => f.OnMessage().Rpc().Retry(attempts: 2)
                )
        );

        foreach (var status in new[] { "409", "409!", "503", "503!" })
        {
            var id = await shop.RootJobs.EnqueueTextAsync("shop/f", $"job {status}", null, Ct);
            var job = (await shop.RootJobs.WaitAsync(id, Ct))!;
            var call = new InvocationRequest("shop/f", Payload.FromText($"call {status}"));
            var result = await shop.Get<IFunctionInvoker>().InvokeAsync(call, Ct);

            Assert.Equal((JobState.Failed, status == "503" ? 2 : 1), (job.State, job.Attempts));
            Assert.Equal(status[..3], $"{result.HttpStatus}");
        }

        await shop.Database.ExpectAsync(
            "job 409!",
            "job 503!",
            "call 409",
            "call 409!",
            "call 503!"
        );
    }
}
