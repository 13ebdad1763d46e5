namespace Waverless.Packages;

/// <summary>Creates, builds, tests and runs projects from the templates for `dotnet new`.</summary>
public sealed class TemplateTests(Templates templates) : IClassFixture<Templates>
{
    [DeepRunFact]
    public async Task The_web_template_serves_requests_and_runs_its_key_trigger()
    {
        var folder = await templates.CreateAsync("waverless", "shop");
        await using var host = await RunAsync(folder);

        Assert.Equal("A7 is yours for 15 minutes", await ReserveAsync(host));
        Assert.Equal("A7 is taken", await ReserveAsync(host));

        await host.WaitForAsync("Seat A7 is reserved");
    }

    [DeepRunFact]
    public async Task The_tests_of_a_web_host_pass()
    {
        await templates.CreateAsync("waverless", "my-shop");
        await TestAsync("my-shop.Tests");
    }

    [DeepRunFact]
    public async Task A_worker_runs_its_timer_and_its_tests_pass()
    {
        var folder = await templates.CreateAsync("waverless-worker", "my-worker");
        await TestAsync("my-worker.Tests", "--worker");

        await using var host = RunningHost.Start(templates.Commands, folder, "dotnet", "run");
        await host.WaitForAsync("It is ");
    }

    [DeepRunFact]
    public async Task Hosts_with_postgres_share_their_data()
    {
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        var folder = await templates.CreateAsync("waverless", "shared", "--postgres");
        using var database = PostgresServer.Start("fsync=off");
        var connection = $"--Waverless:Postgres:ConnectionString={database.ConnectionString}";

        await using var first = await RunAsync(folder, connection);
        await using var second = await RunAsync(folder, "--no-build", connection);

        Assert.Equal("A7 is yours for 15 minutes", await ReserveAsync(first));
        Assert.Equal("A7 is taken", await ReserveAsync(second));
    }

    [DeepRunTheory]
    [InlineData("waverless")]
    [InlineData("waverless-worker")]
    public async Task A_new_project_names_the_types_of_all_features_without_usings(string template)
    {
        const string Source = """
            record Marks(CallsAttribute Calls, AcrossTenantsAttribute Across, ToolAttribute Tool);
            record Services(IDeadLetters Letters, IFlowControl Flow, IWorkOutputs Outputs);
            record Queries(IWorkSearch Search, IBulkActions Bulk);
            record Values(ISqlQueue Queue, ITenants Tenants, IFunctionMiddleware Step, FailedEvent Failed);

            static class Logs
            {
                public static void Write(ILogger logger) => logger.LogInformation(new EventId(1), "text");
            }
            """;
        var folder = await templates.CreateAsync(template, $"names-of-{template}");
        await File.WriteAllTextAsync(
            Path.Combine(folder, "Names.cs"),
            Source,
            TestContext.Current.CancellationToken
        );

        var output = await templates.Commands.RunAsync(folder, "dotnet", "build", "-warnaserror");

        Assert.Contains("Build succeeded", output, StringComparison.Ordinal);
    }

    private async Task TestAsync(string name, params string[] options)
    {
        var folder = await templates.CreateAsync("waverless-tests", name, options);
        var output = await templates.Commands.RunAsync(folder, "dotnet", "test");
        Assert.Contains("Passed!", output, StringComparison.Ordinal);
        Assert.DoesNotContain("warning", output, StringComparison.OrdinalIgnoreCase);
    }

    private Task<RunningHost> RunAsync(string folder, params string[] arguments)
    {
        var url = $"http://localhost:{FreePorts.Find()}";
        string[] run = ["dotnet", "run", .. arguments, "--urls", url];
        return RunningHost.StartAsync(templates.Commands, folder, url, run);
    }

    private static Task<string> ReserveAsync(RunningHost host) =>
        host.PostAsync("/seats/reserve?seat=A7", "");
}
