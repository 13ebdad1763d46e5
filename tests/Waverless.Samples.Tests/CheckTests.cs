using Waverless.SampleProcesses;

namespace Waverless.Samples;

public sealed class CheckTests
{
    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task QuickStart_passes_all_its_check_steps()
    {
        var output = await CheckAsync("QuickStart");

        Assert.Contains("POST       /fn2/fn2", output);
        Assert.Contains("GET, POST  /word_count/split_file", output);
        Assert.Contains("(event)    /longchain/chain_loop, by a write of chain_count", output);
        Assert.Contains("200 text/plain  hello world", output);
        Assert.Contains("\"invocations\":101,\"failures\":0,\"longestChain\":101", output);
        Assert.Contains("200 text/plain  100", output);
        Assert.Contains("application/problem+json", output);
        Assert.Contains("All 8 steps passed.", output);
    }

    [DeepRunFact]
    [Alone]
    public async Task The_cluster_sample_passes_its_worker_failure_join_and_leave_steps()
    {
        // With one worker, the sample skips the frozen worker, which TcpClusterTests covers.
        var workers = DeepRun.Choose(1, 3);
        var output = await CheckAsync("Cluster", "--workers", $"{workers}");

        Assert.Contains("spec: [meta, master]", output);
        Assert.Contains("8,000 words, counted through each node", output);
        var orders = 3 * (workers + 1);
        Assert.Contains($"{orders} orders, each placed twice: {orders} mails", output);
        foreach (var function in (string[])["orders/mail", "longchain/chain_loop", "fn2/fn2"])
        {
            Assert.Matches($"{function} ran on node [1-4]: [0-9]+", output);
        }

        Assert.Contains("All 8 steps passed.", output);
    }

    [DeepRunFact]
    [Alone]
    public async Task Cluster_with_PostgreSQL_loses_and_duplicates_nothing_when_hosts_are_killed()
    {
        await using var child = ChildProcess.Start(
            "Cluster",
            "--postgres",
            "--check",
            "--kills",
            "3"
        );
        var exitCode = await child.WaitForExitAsync(TimeSpan.FromMinutes(10));
        Assert.SkipWhen(exitCode == 2, child.Output);

        Assert.True(exitCode == 0, child.Output);
        Assert.Contains("All 8 steps passed.", child.Output);
    }

    [DeepRunTheory]
    [Alone]
    [InlineData("tcp")]
    [InlineData("automatic")]
    public async Task MapReduce_builds_both_indexes_although_a_worker_is_killed(string transport)
    {
        var output = await CheckAsync("MapReduce", "--transport", transport);

        Assert.Matches(@"index: Succeeded, (\d+) of \1 words are right, 0 are wrong", output);
        Assert.Matches(@"index_c: Succeeded, (\d+) of \1 words are right, 0 are wrong", output);
    }

    [DeepRunFact]
    public async Task HelloDelegates_shows_json_services_keys_and_cancellation()
    {
        var output = await CheckAsync("HelloDelegates");

        Assert.Contains("""{"id":"0","item":"tea","count":2,"amount":7.0}""", output);
        Assert.Contains("""{"orders":21,"amount":147.0}""", output);
        Assert.Contains("504", output);
    }

    [DeepRunFact]
    public async Task EmbedInYourHost_shows_own_endpoints_beside_functions()
    {
        var output = await CheckAsync("EmbedInYourHost");

        Assert.Contains("my own home page", output);
        Assert.Contains("3 x tea: 7.5 euro", output);
        Assert.Contains("my own fallback for /unknown/page", output);
    }

    [DeepRunFact]
    public async Task WorkerService_runs_key_triggers_without_a_web_server()
    {
        var output = await CheckAsync("WorkerService");

        Assert.Contains("attic 33: 3 functions ran", output);
        Assert.Contains("warning: sauna has 85 degrees", output);
    }

    [FullRunFact]
    public async Task Tenants_restores_an_erased_tenant_while_another_works()
    {
        var output = await CheckAsync("Tenants");

        Assert.Contains("ok: its restored workflow has paid INV-1", output);
        Assert.Contains("invoices meanwhile", output);
    }

    [DeepRunFact]
    public async Task Connectors_serves_an_agent_without_a_broker_and_says_how_to_start_one()
    {
        var output = await CheckAsync("Connectors");

        Assert.Contains("the user is asked: Return 2 tea?", output);
        Assert.Contains("ConnectionStrings__rabbitmq", output);
    }

    [FullRunFact]
    public async Task LiveProgress_finds_a_job_by_its_tag_and_resumes_its_output()
    {
        var output = await CheckAsync("LiveProgress");

        Assert.Contains("1 of 2 jobs has the tag", output);
        Assert.Contains("5 events, a reconnect, then 16 more", output);
    }

    [DeepRunFact]
    public async Task FlowControl_shows_fairness_a_limit_a_pause_and_a_debounce()
    {
        var output = await CheckAsync("FlowControl");

        Assert.Contains("limit: 30 mails", output);
        Assert.Contains("5 contacts of bakery wait, reason: Paused", output);
        Assert.Contains("20 edits, 1 update", output);
        Assert.Contains("All steps passed.", output);
    }

    [DeepRunFact]
    public async Task Extending_runs_its_own_runtime_and_scheduler_on_workers_without_a_web_server()
    {
        var output = await CheckAsync("Extending");

        Assert.Contains("small payload: 6 on node 2", output);
        Assert.Contains("large payload: 50000 on node 3", output);
        Assert.Contains("doubled by a trigger: 200", output);
        Assert.Contains("additions counted by the middleware: 11", output);
        Assert.Contains("All steps passed.", output);
    }

    [DeepRunFact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task The_orders_sample_processes_payments_and_replays_dead_letters()
    {
        var output = await CheckAsync("Orders");

        Assert.Contains("replayed after the fix: 3", output);
        Assert.Contains("""{"payments":24,"amount":87.5}""", output);
        Assert.Contains("All steps passed.", output);
    }

    [DeepRunFact]
    public async Task Claims_are_paid_once_despite_kills_and_a_deployment()
    {
        var output = await CheckAsync("Claims");

        Assert.Contains("steps of 'new': check for fraud, check, mail/ask", output);
        Assert.Contains("requests to the bank: pay, pay", output);
        Assert.Contains("ledger of 'large': reserved 50000, released 50000", output);
        Assert.Contains("transfers of 'undone': payment, refund", output);
        Assert.Contains("All steps passed.", output);
    }

    [DeepRunFact]
    public async Task Notes_are_written_shared_and_found()
    {
        var output = await CheckAsync("Notes");

        Assert.Contains("bob searches 'steep min #drinks': Tea", output);
        Assert.Contains("All steps passed.", output);
    }

    [DeepRunFact]
    public async Task CustomerScripts_prices_baskets_in_both_languages_beside_a_runaway_rule()
    {
        // The tests of scripts keep their compiled engines in the same folder.
        var cache = Path.GetFullPath("../../../script-cache", AppContext.BaseDirectory);
        await using var child = ChildProcess.Start(
            "CustomerScripts",
            "--check",
            $"--Waverless:Scripts:CacheFolder={cache}"
        );
        var exitCode = await child.WaitForExitAsync(TimeSpan.FromMinutes(10));
        Assert.SkipWhen(exitCode == 2, child.Output);

        Assert.True(exitCode == 0, child.Output);
        Assert.Contains("JavaScript, third order: 10% off for Ann", child.Output);
        Assert.Contains("C#, second order: Five for four", child.Output);
        Assert.Matches("runaway rule: .*TimedOut", child.Output);
        Assert.Contains("All steps passed.", child.Output);
    }

    [DeepRunFact]
    public async Task OrdersInSql_sends_one_mail_for_each_row()
    {
        await using var child = ChildProcess.Start("OrdersInSql", "--check");
        var exitCode = await child.WaitForExitAsync();
        Assert.SkipWhen(exitCode == 2, child.Output);

        Assert.True(exitCode == 0, child.Output);
        Assert.Contains("All steps passed.", child.Output);
    }

    [FullRunFact]
    [Alone]
    public async Task OrdersInSql_on_MariaDB_sends_each_mail_once_after_both_folders_are_deleted()
    {
        await using var child = ChildProcess.Start("OrdersInSql", "--mariadb", "--check");
        var exitCode = await child.WaitForExitAsync();
        Assert.SkipWhen(exitCode == 2, child.Output);

        Assert.True(exitCode == 0, child.Output);
        Assert.Contains("both folders deleted: 24 orders, 12 mails", child.Output);
        Assert.Contains("orders with exactly one mail: 36", child.Output);
    }

    [DeepRunFact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task NativeAot_runs_as_a_managed_program_too()
    {
        var output = await CheckAsync("NativeAot");

        Assert.Contains("dynamic code: True", output);
        Assert.Contains("a WebAssembly guest: hello world", output);
    }

    [DeepRunFact]
    public async Task Polyglot_sells_each_copy_once_with_guests_in_five_languages()
    {
        var output = await CheckAsync("Polyglot");

        Assert.Contains("12 buyers compete for 5 copies: 5 invoiced, 7 sold-out", output);
        Assert.Contains("All steps passed.", output);
    }

    [DeepRunFact]
    public async Task ConcurrentCalls_runs_three_calls_of_one_guest_at_once() =>
        Assert.Contains("\"total\":695", await CheckAsync("ConcurrentCalls"));

    [DeepRunFact]
    public async Task PolyglotProcesses_call_each_other_in_the_installed_languages()
    {
        var output = await CheckAsync("PolyglotProcesses");

        // .NET is always installed. The sample prints the names of missing languages.
        Assert.Contains(
            "dotnet_words counts words in functions triggered by keys: one 1, three 3",
            output
        );
        Assert.Contains(".NET, hello world", output);
        Assert.Contains("All steps passed.", output);
    }

    [DeepRunFact]
    public async Task BookStore_loses_no_books_or_money_when_processes_are_killed()
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        var hasJava = folders.Any(folder => File.Exists(Path.Combine(folder, "java")));
        Assert.SkipUnless(hasJava, "There is no 'java' in PATH.");
        var output = await CheckAsync(
            "BookStore",
            DeepRun.IsSelected ? [] : ["--buyers", "24", "--orders", "2"]
        );

        Assert.Contains("Every book and all money is accounted for.", output);
    }

    [DeepRunFact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task TestingYourFunctions_passes_its_own_tests()
    {
        await using var child = ChildProcess.Start("Shop.Tests");

        var exitCode = await child.WaitForExitAsync();

        Assert.True(exitCode == 0, child.Output);
        Assert.Contains("Total: 4, Errors: 0, Failed: 0", child.Output);
    }

    private static async Task<string> CheckAsync(string sample, params string[] arguments)
    {
        await using var child = ChildProcess.Start(sample, ["--check", .. arguments]);

        var exitCode = await child.WaitForExitAsync();

        Assert.True(exitCode == 0, child.Output);
        Assert.DoesNotContain("FAILED", child.Output);
        return child.Output;
    }
}
