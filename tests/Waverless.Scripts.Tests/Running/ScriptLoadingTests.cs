using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Time.Testing;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Scripts.Running;

public sealed class ScriptLoadingTests : IDisposable
{
    private readonly EchoLanguage _language = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-").FullName;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_host_without_a_language_or_with_invalid_settings_does_not_start()
    {
        await FailsAsync("AddJavaScript()", ScriptTestHost.StartAsync(_ => { }));
        await FailsAsync(
            "Scripts:FilesMax is 0",
            _language.StartHostAsync(settings: new() { ["Waverless:Scripts:FilesMax"] = "0" })
        );
        await FailsAsync(
            "FileMax",
            _language.StartHostAsync(settings: new() { ["Waverless:Scripts:FileMax"] = "1" })
        );
    }

    [Fact]
    public async Task Rejected_deployments_and_rollbacks_leave_the_running_version()
    {
        await using var host = await _language.StartHostAsync(scripts =>
            scripts.Configure(options => (options.SourceBytesMax, options.FilesMax) = (10, 2))
        );
        await host.DeployEchoAsync("a", "one");
        var second = await host.DeployEchoAsync("a", "0123456789");
        await Eventually.HoldsAsync(() => _language.Alive == 1);

        await FailsAsync("app.echo:2:7: Unexpected", host.DeployEchoAsync("a", "broken"));
        await FailsAsync("SourceBytesMax", host.DeployEchoAsync("a", "0123456789a"));
        await FailsAsync(
            "FilesMax",
            host.DeployAsync("a", EchoLanguage.Manifest, ("app.echo", ""), ("b", ""), ("c", ""))
        );
        await FailsAsync(
            "Did you mean 'echo'?",
            host.DeployAsync("a", "fns: {ecko: {rpc: }}", ("app.echo", ""))
        );
        foreach (
            var setting in (string[])
                ["instance: reuse", "env: {a: b}", "wasi: {temp: 1MiB}", "snapshot: true"]
        )
        {
            await FailsAsync(
                $"has '{setting.Split(':')[0]}",
                host.DeployAsync("a", $"{setting}\n{EchoLanguage.Manifest}", ("app.echo", ""))
            );
        }

        _language.Broken = "one";
        await FailsAsync("app.echo:2:7", host.Apps.RollBackAsync("a", ct: Ct));

        Assert.Equal(
            second,
            (await host.Apps.FindAsync("a", Ct))!.Versions.Single(version => version.IsActive).Hash
        );
        Assert.Equal("1", await host.CallAsync("a/echo", "1"));
    }

    [Fact]
    public async Task A_broken_script_in_a_folder_of_the_host_fails_the_start()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "app.yaml"), EchoLanguage.Manifest, Ct);
        await File.WriteAllTextAsync(Path.Combine(_folder, "app.echo"), "broken", Ct);

        await FailsAsync(
            "app.echo:2:7",
            ScriptTestHost.StartAsync(
                scripts => scripts.AddLanguage<EchoLanguage>(),
                node => node.AddApps(_folder)
            )
        );
    }

    [Fact]
    public async Task Inspecting_deploying_and_calling_prepare_a_script_once()
    {
        await using var host = await _language.StartHostAsync();
        var runtime = host.Services.GetRequiredService<ScriptRuntime>();
        Dictionary<string, ReadOnlyMemory<byte>> files = new()
        {
            ["app.echo"] = "noisy"u8.ToArray(),
        };

        await runtime.InspectAsync("a", files, FunctionLimits.MemoryDefault, Ct);
        await host.DeployEchoAsync("a", "noisy");
        await host.DeployAsync("a", "fns: {echo: {rpc: }}", ("app.echo", "noisy"));
        await host.CallAsync("a/echo");

        Assert.Equal(1, _language.Preparations);
        Assert.Equal(
            ScriptCache.LinesMax,
            host.Lines.Count(line => line.EndsWith("noise", StringComparison.Ordinal))
        );
        files["app.mjs"] = default;
        Assert.Null(runtime.LanguageOf(files));
    }

    [Fact]
    [ExpectsLog(LogId.ScriptNotPrepared)]
    public async Task A_restart_prepares_scripts_on_first_use_and_reports_a_failure()
    {
        await using (var first = await new EchoLanguage().StartHostAsync(folder: _folder))
        {
            await first.DeployEchoAsync("a");
            await first.DeployEchoAsync("b", "outdated");
        }

        _language.Broken = "outdated";
        await using var host = await _language.StartHostAsync(folder: _folder);
        var health = host.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal(0, _language.Preparations);

        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => host.CallAsync("a/echo")));
        Assert.Equal(1, _language.Preparations);

        Assert.Equal(InvocationStatus.Unavailable, (await host.InvokeAsync("b/echo")).Status);
        var ready = (await health.CheckHealthAsync(Ct)).Entries["waverless-ready"];
        Assert.Equal(HealthStatus.Degraded, ready.Status);
        Assert.Contains("app b failed: app.echo:2:7", ready.Description, StringComparison.Ordinal);

        await host.DeployEchoAsync("b", "fixed");
        await Eventually.HoldsAsync(async () =>
            (await health.CheckHealthAsync(Ct)).Status == HealthStatus.Healthy
        );
    }

    [Fact]
    [ExpectsLog(LogId.ScriptEngineFailed)]
    public async Task An_engine_that_failed_to_start_is_started_again()
    {
        _language.Start = Task.FromException(new IOException("No space."));
        await using var host = await _language.StartHostAsync();
        await FailsAsync("engine did not start: No space.", host.DeployEchoAsync("a"));
        var health = host.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal(
            "Starting the echo engine failed: No space.",
            (await health.CheckHealthAsync(Ct)).Entries["waverless-ready"].Description
        );

        _language.Start = Task.CompletedTask;
        await host.DeployEchoAsync("a");

        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync(Ct)).Status);
        Assert.Equal("1", await host.CallAsync("a/echo", "1"));
    }

    [Fact]
    public async Task The_least_recently_called_scripts_leave_memory_above_the_budget()
    {
        await using var host = await _language.StartHostAsync(scripts =>
            scripts.Configure(options =>
                options.PreparedBytesMax = EchoLanguage.ScriptBytes * 5 / 2
            )
        );
        await host.DeployEchoAsync("a");
        await host.DeployEchoAsync("b");
        await host.CallAsync("a/echo");
        await host.DeployEchoAsync("c");

        await host.CallAsync("a/echo");
        Assert.Equal((3, 2), (_language.Preparations, _language.Alive));
        await host.CallAsync("b/echo");
        Assert.Equal((4, 2), (_language.Preparations, _language.Alive));
    }

    [Fact]
    public async Task Calls_succeed_while_scripts_are_evicted()
    {
        await using (
            var host = await _language.StartHostAsync(scripts =>
                scripts.Configure(options => options.PreparedBytesMax = 0)
            )
        )
        {
            await Task.WhenAll("abc".Select(app => host.DeployEchoAsync($"{app}")));
            await Parallel.ForAsync(
                0,
                1_000,
                async (n, _) =>
                    Assert.Equal($"{n}", await host.CallAsync($"{"abc"[n % 3]}/echo", $"{n}"))
            );
        }

        Assert.Equal(0, _language.Alive);
    }

    [Theory]
    [InlineData(1, InvocationStatus.Completed)]
    [InlineData(5, InvocationStatus.Unavailable)]
    public async Task An_idle_script_is_prepared_again_outside_the_timeout_of_its_call(
        int minutes,
        InvocationStatus expected
    )
    {
        var time = new FakeTimeProvider();
        await using var host = await _language.StartHostAsync(scripts =>
            scripts.Services.AddSingleton<TimeProvider>(time)
        );
        await host.DeployEchoAsync("a", "slow");
        time.Advance(TimeSpan.FromMinutes(4));
        Assert.Equal(1, _language.Alive);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(0, _language.Alive);

        var compiled = new TaskCompletionSource();
        _language.Slow = compiled.Task;
        var call = host.InvokeAsync("a/echo");
        time.Advance(TimeSpan.FromMinutes(minutes));
        compiled.SetResult();

        Assert.Equal(expected, (await call).Status);
    }

    [Fact]
    public async Task Slow_deployments_of_one_app_occupy_one_compiler_and_a_bounded_queue()
    {
        var compiled = new TaskCompletionSource();
        _language.Slow = compiled.Task;
        await using var host = await _language.StartHostAsync(scripts =>
            scripts.Configure(options => options.PreparationsMax = 2)
        );
        var runtime = host.Services.GetRequiredService<ScriptRuntime>();
        Dictionary<string, ReadOnlyMemory<byte>> files = new()
        {
            ["app.echo"] = "slow"u8.ToArray(),
        };

        var queued = Enumerable
            .Range(1, ScriptCache.QueuedPerAppMax)
            .Select(memory => runtime.InspectAsync("a", files, memory, Ct))
            .ToList();
        await FailsAsync("other versions", host.DeployEchoAsync("a"));
        await host.DeployEchoAsync("b");
        queued.AddRange("cde".Select(app => runtime.InspectAsync($"{app}", files, 1, Ct)));
        await Eventually.HoldsAsync(() => _language.Preparations >= 3);
        await host.CallAsync("b/echo");

        Assert.Equal(3, _language.Preparations);
        compiled.SetResult();
        await Task.WhenAll(queued);
    }

    [Fact]
    public async Task Slow_deployments_of_many_apps_let_a_quick_one_pass()
    {
        var compiled = new TaskCompletionSource();
        (_language.Slow, _language.SlowPreparationDelay) = (compiled.Task, TimeSpan.Zero);
        await using var host = await _language.StartHostAsync(scripts =>
            scripts.Configure(options => options.PreparationsMax = 2)
        );
        var slow = "abc".Select(app => host.DeployEchoAsync($"{app}", "slow")).ToList();
        await Eventually.HoldsAsync(() => _language.Preparations == 3);

        await host.DeployEchoAsync("quick");

        Assert.DoesNotContain(slow, deployment => deployment.IsCompleted);
        compiled.SetResult();
        await Task.WhenAll(slow);
        Assert.Equal("1", await host.CallAsync("c/echo", "1"));
    }

    [Fact]
    public async Task Results_and_error_messages_are_bounded()
    {
        await using var host = await _language.StartHostAsync(scripts =>
            scripts.Configure(options => options.ResultBytesMax = 3)
        );
        await host.DeployEchoAsync("a");

        Assert.Equal("123", await host.CallAsync("a/echo", "123"));
        Assert.Equal(InvocationStatus.TooLarge, (await host.InvokeAsync("a/echo", "1234")).Status);
        Assert.Equal(
            ScriptOutcome.MessageCharsMax,
            (await host.InvokeAsync("a/fail")).Error!.Count(letter => letter == 'x')
        );
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static async Task FailsAsync(string expected, Task work) =>
        Assert.Contains(
            expected,
            (await Assert.ThrowsAnyAsync<Exception>(() => work)).Message,
            StringComparison.Ordinal
        );
}
