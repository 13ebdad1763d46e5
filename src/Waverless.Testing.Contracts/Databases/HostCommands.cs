using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Testing.Contracts.Databases;

/// <summary>Runs the commands of a <see cref="HostProcess"/> in the host, one on each line.</summary>
internal sealed class HostCommands(IServiceProvider services)
{
    private IDatabaseContractRows Rows => services.GetRequiredService<IDatabaseContractRows>();

    private IKvStore Store => services.GetRequiredKeyedService<IKvStore>(OrderApp.Name);

    private ITimers Timers => services.GetRequiredKeyedService<ITimers>(OrderApp.Name);

    private IJobs Jobs => services.GetRequiredService<IJobs>();

    public static async Task ServeAsync(IServiceProvider services)
    {
        while (await Console.In.ReadLineAsync() is { } line)
        {
            _ = Task.Run(() => AnswerAsync(services, line.Split(' ')));
        }
    }

    public static void Reply(string id, string text) =>
        Console.WriteLine($"{HostProcess.Marker}{id} {text.ReplaceLineEndings(" ")}");

    private static async Task AnswerAsync(IServiceProvider services, string[] words)
    {
        try
        {
            await using var scope = services.CreateAsyncScope();
            Reply(words[0], await new HostCommands(scope.ServiceProvider).RunAsync(words[1..]));
        }
        catch (Exception error)
        {
            Reply(words[0], $"{HostProcess.Error}{error.GetType().Name}: {error.Message}");
        }
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static byte[] Json<T>(T value) =>
        JsonSerializer.SerializeToUtf8Bytes(value, JsonSerializerOptions.Web);

    private async Task<string> RunAsync(string[] words)
    {
        switch (words)
        {
            case ["ping"]:
                return "";
            case ["release"]:
                OrderApp.Release();
                return "";
            case ["rows"]:
                return string.Join(',', await Rows.ReadAsync());
            case ["row", var text]:
                await Rows.AddAsync($"probe {text}");
                return "";
            case ["order", var id]:
                await Rows.RunInTransactionAsync(() => OrderAsync(id));
                return "";
            case ["count", var group]:
                return await Store.GetTextAsync($"count_{group}") ?? "0";
            case ["approve", var id]:
                var workflows = services.GetRequiredService<IWorkflows>();
                return $"{await workflows.RaiseEventAsync($"{OrderApp.Name}/bill", id, OrderApp.Approval)}";
            case ["postpone"]:
                return await PostponeAsync();
            case ["postponed", var job]:
                var timer = await Timers.GetAsync("later");
                return $"job {await Jobs.FindAsync(job) is not null}, timer {timer is not null}";
            case ["fill", var seed, var count]:
                var fill = new OrderApp.Fill(Number(seed), Number(count));
                return await Jobs.EnqueueAsync($"{OrderApp.Name}/fill", Json(fill));
            case ["commit", var seed, var count]:
                return await CommitAsync(Number(seed), Number(count));
            case ["compare", var seed, var count]:
                return await CompareAsync(Number(seed), Number(count));
            default:
                throw new InvalidOperationException(
                    "The host has another version of the contract tests."
                );
        }
    }

    private async Task OrderAsync(string id)
    {
        var function = OrderApp.KindOf(id) == OrderApp.Failing ? "fail" : "pack";
        var order = new OrderApp.Order(OrderApp.GroupOf(id), id);
        await Rows.AddAsync($"ordered {id}");
        await Jobs.EnqueueAsync($"{OrderApp.Name}/{function}", Json(order));
        if (OrderApp.KindOf(id) == OrderApp.RolledBack)
        {
            throw new InvalidOperationException(HostProcess.PlannedError);
        }
    }

    /// <summary>Adds a timer and a job that are not due during the case, and returns the job's id.</summary>
    private async Task<string> PostponeAsync()
    {
        var delay = TimeSpan.FromDays(1);
        var time = FunctionTimer.Once(TimeProvider.System.GetUtcNow() + delay);
        await Timers.SetAsync(new NamedTimer("later", "remind", time));
        return await Jobs.EnqueueAsync($"{OrderApp.Name}/fill", default, new() { Delay = delay });
    }

    private async Task<string> CommitAsync(int seed, int count)
    {
        var batch = new KvBatch();
        foreach (var (key, value) in OrderApp.ValuesOf(seed, count))
        {
            batch.Set(key, value);
        }

        var result = await Store.CommitAsync(batch);
        return result.IsCommitted ? "" : throw new InvalidOperationException($"{result}");
    }

    /// <summary>Returns the keys whose values are missing or wrong.</summary>
    private async Task<string> CompareAsync(int seed, int count)
    {
        List<string> wrong = [];
        foreach (var (key, value) in OrderApp.ValuesOf(seed, count))
        {
            var found = await Store.GetManyAsync([key]);
            if (found[0] is not { } entry || !entry.Value.Span.SequenceEqual(value))
            {
                wrong.Add(key);
            }
        }

        return string.Join(", ", wrong);
    }
}
