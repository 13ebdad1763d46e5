using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Testing.Contracts;

namespace Extending;

/// <summary>Deploys the app, calls it through the master and a worker, and checks the results.</summary>
internal sealed class Tour(HttpClient master, IHost[] hosts)
{
    private bool _passed = true;

    public async Task<bool> RunAsync()
    {
        await WaitForAsync("cluster", "Healthy", ReadHealthAsync);
        await CheckContractsAsync();
        var worker = hosts[^1].Services;
        var apps = worker.GetRequiredService<IApps>();
        var folder = Path.Combine(AppContext.BaseDirectory, "apps", "numbers");
        await apps.DeployAsync("numbers", AppSource.FromFolder(folder));

        // The master can need a moment to see both workers.
        var many = string.Join(' ', Enumerable.Repeat(1, 50_000));
        await WaitForAsync("small payload", "6 on node 2", () => PostAsync("sum", "1 2 3"));
        await WaitForAsync("large payload", "50000 on node 3", () => PostAsync("sum", many));
        await WaitForAsync("query string", "4 on node 2", () => PostAsync("sum?round", "1.2 2.7"));
        Expect("invalid input", "status 400", await PostAsync("add", "one"));

        await Task.WhenAll(Enumerable.Range(1, 10).Select(number => PostAsync("add", $"{number}")));
        var total = await worker
            .GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new InvocationRequest("numbers/add", Payload.FromText("45")));
        Expect("total of concurrent calls", "100", total.Error ?? total.Text);

        var store = worker.GetRequiredKeyedService<IKvStore>("numbers");
        Expect(
            "additions counted by the middleware",
            "11",
            await store.GetTextAsync("additions") ?? ""
        );
        await WaitForAsync(
            "doubled by a trigger",
            "200",
            async () => await store.GetTextAsync("doubled") ?? ""
        );

        await apps.RemoveAsync("numbers", AppDataPolicy.Delete);
        Expect("after the removal", "status 404", await PostAsync("sum", "1"));
        await apps.DeployAsync("numbers", AppSource.FromFolder(folder));
        Expect(
            "data after a new deployment",
            "none",
            await store.GetTextAsync("doubled") ?? "none"
        );
        return _passed;
    }

    /// <summary>Throws if a contract is broken. Applications run this in their test projects.</summary>
    private static async Task CheckContractsAsync()
    {
        var code = "echo = input\nfail = 1 0 /\ncopy = @from !to"u8;
        var app = FunctionRuntimeContract.CreatePackage("app.calc", code, ["echo", "fail", "copy"]);
        var options = Options.Create(new WaverlessOptions());
        await new FunctionRuntimeContract(() => new CalcRuntime(options), app).RunAllAsync();
        await new SchedulerContract(() => new SizeScheduler()).RunAllAsync();
        Console.WriteLine("contracts: kept");
    }

    private async Task<string> ReadHealthAsync()
    {
        var reports = await Task.WhenAll(
            hosts.Select(host =>
                host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()
            )
        );
        return $"{reports.Min(report => report.Status)}";
    }

    private async Task<string> PostAsync(string function, string body)
    {
        using var content = new StringContent(body);
        using var response = await master.PostAsync($"numbers/{function}", content);
        return response.Headers.TryGetValues("Calc-Node", out var node)
            ? $"{await response.Content.ReadAsStringAsync()} on node {node.Single()}"
            : $"status {(int)response.StatusCode}";
    }

    private async Task WaitForAsync(string step, string expected, Func<Task<string>> read)
    {
        var actual = await read();
        for (var attempt = 0; _passed && actual != expected && attempt < 300; attempt++)
        {
            await Task.Delay(100);
            actual = await read();
        }

        Expect(step, expected, actual);
    }

    private void Expect(string step, string expected, string actual)
    {
        _passed &= actual == expected;
        Console.WriteLine(
            actual == expected
                ? $"{step}: {actual}"
                : $"FAILED: {step}: {actual}; expected {expected}"
        );
    }
}
