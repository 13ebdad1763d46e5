using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Waverless.Generators.Workflows;

namespace Waverless.Generators;

public sealed class WorkflowAnalyzerTests
{
    private const string Usings = """
        using System.Diagnostics;
        using System.IO;
        using System.Linq;
        using System.Net.Http;
        using System.Net.Http.Json;
        using System.Security.Cryptography;
        using Microsoft.Extensions.Logging;
        using Waverless.Workflows;
        """;

    private const string Types = """
        public interface IBank
        {
            Task<Receipt> PayAsync(string key, CancellationToken ct = default);
            IAsyncEnumerable<Receipt> ListAsync();
        }

        public sealed class Bag { public int Size { get; set; } public string Name => "a"; }

        public interface IStage { Task RunAsync(); }

        public sealed class Stage(WorkflowContext flow) : IStage
        {
            public Task RunAsync() => flow.Call("a/b");
        }

        public static class Flows
        {
            public static Task<T> Quick<T>(this WorkflowContext flow, Func<T> run) =>
                flow.Step("quick", () => Task.FromResult(run()));
            public static Task Notify(WorkflowContext flow, string to) => flow.Call("mail/send", to);
            public static void Measure(object value) { }
            public static async Task Twice(Func<Task> run) { await run(); await run(); }
            public static async Task Both(Task first, Task second) { await first; await second; }
        }

        public sealed class ShopDb : Microsoft.EntityFrameworkCore.DbContext
        {
            public Microsoft.EntityFrameworkCore.DbSet<Order> Orders { get; } = new();
        }

        namespace Microsoft.EntityFrameworkCore
        {
            public class DbContext { public int SaveChanges() => 0; }
            public class DbSet<T> : List<T>;
        }
        """;

    [Theory]
    [MemberData(nameof(WorkflowMistakes.All), MemberType = typeof(WorkflowMistakes))]
    public async Task A_mistake_gets_one_diagnostic_with_its_fix(
        string rule,
        string statements,
        string reported,
        string message
    )
    {
        var finding = Assert.Single(await AnalyzeAsync(Workflow(statements)));

        Assert.Equal((rule, reported), (finding.Id, CodeOf(finding)));
        Assert.Equal(
            WorkflowMistakes.Errors.Contains(rule),
            finding.DefaultSeverity == DiagnosticSeverity.Error
        );
        Assert.True(finding.Severity >= DiagnosticSeverity.Warning);
        Assert.Contains(message, finding.GetMessage(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("_ = (flow.Now, flow.NewGuid(), flow.Random.Next(), new Random(7).Next());")]
    [InlineData("var random = flow.Random; _ = random.Next();")]
    [InlineData(
        "_ = (nameof(DateTime.Now), Guid.Parse(id), Path.Combine(id, id), time.LocalTimeZone);"
    )]
    [InlineData(
        "await flow.Step(id, async ct => { await Task.Delay(1, ct); return DateTime.Now; });"
    )]
    [InlineData("await flow.Step(id, () => Task.WhenAll(ids.Select(i => bank.PayAsync(i))));")]
    [InlineData("await flow.Step(id, Pay);")]
    [InlineData("await flow.WaitForEvent<bool?>(id, day); await flow.WaitForEvent<int>(id, null);")]
    [InlineData("await flow.Step(id, async () => { var n = 0; n++; s_runs += n; });")]
    [InlineData("await flow.Race(() => flow.WaitForEvent(id), () => flow.Step(id, Pay));")]
    [InlineData(
        "var e = flow.WaitForEvent(id); while (await Task.WhenAny(e, flow.Sleep(day)) != e) { }"
    )]
    [InlineData("await flow.Step(id, new Func<Task>(sql.OpenAsync));")]
    [InlineData("await flow.Step(id, (Func<CancellationToken, Task>)stream.FlushAsync);")]
    [InlineData("await flow.Step(id, Run); Task Run() => Inner(); Task Inner() => Task.Delay(1);")]
    [InlineData("await flow.Step(id, () => Run(1)); Task Run<T>(T item) => Task.Delay(1);")]
    [InlineData("Func<Task> run = () => Task.Delay(1); await flow.Step(id, run);")]
    [InlineData("Func<Task> run = sql.OpenAsync; await flow.Step(id, run);")]
    [InlineData(
        "List<Func<Task>> all = [() => Task.Delay(1)]; all.Add(() => bank.PayAsync(id)); "
            + "foreach (var run in all) await flow.Step(id, run);"
    )]
    [InlineData("await Run(() => bank.PayAsync(id)); Task Run(Func<Task> f) => flow.Step(id, f);")]
    [InlineData("_ = await flow.Quick(() => DateTime.Now);")]
    [InlineData(
        "await flow.Step(id, () => Run(flow)); Task Run(WorkflowContext f) => bank.PayAsync(f.Id);"
    )]
    [InlineData(
        "await flow.Step(id, () => bank.PayAsync($\"{flow.Id} {flow.Now}\", flow.CancellationToken));"
    )]
    [InlineData("flow.OnFailure(() => flow.Step(id, () => bank.PayAsync(id)));")]
    [InlineData("await flow.Compensable(() => flow.Step(id, Pay), () => flow.Step(id, Pay));")]
    [InlineData("await flow.Step(id, () => bank.PayAsync($\"{flow.IdempotencyKey}\"));")]
    [InlineData("await Flows.Notify(flow, id).ConfigureAwait(false);")]
    [InlineData("var g = new SemaphoreSlim(1); await g.WaitAsync().ConfigureAwait(false);")]
    [InlineData("_ = Task.WhenEach(flow.Call(id));")]
    [InlineData("var g = new SemaphoreSlim(1); await g.WaitAsync(flow.CancellationToken);")]
    [InlineData("await Ask().ConfigureAwait(false); async Task Ask() => await flow.Call(id);")]
    [InlineData(
        "await Flows.Twice(() => flow.Call(id)); await Flows.Both(flow.Call(id), flow.Sleep(day));"
    )]
    [InlineData(
        "await new Stage(flow).RunAsync(); IStage stage = new Stage(flow); await stage.RunAsync();"
    )]
    [InlineData(
        "var a = flow.Call(id); var b = flow.Call(id); await Task.WhenAll(a, b); _ = a.Result;"
    )]
    [InlineData(
        "var a = flow.Call(id); if (await Task.WhenAny(a, flow.Sleep(day)) == a) _ = a.Result;"
    )]
    [InlineData("var a = flow.Call(id); if (a.IsCompleted) _ = a.Result;")]
    [InlineData(
        "var a = flow.Call(id); Func<string> text = () => a.Result.Text; await a; _ = text();"
    )]
    [InlineData(
        "var a = flow.Call(id); for (var i = 0; i < 2; i++) { if (i > 0) _ = a.Result; await a; }"
    )]
    [InlineData(
        "var all = ids.Select(i => flow.Call(i)).ToList(); await all.First(); await all[1]; "
            + "await Task.WhenAll(all); _ = all.Select(t => t.Result);"
    )]
    [InlineData("var open = new Queue<Task>([flow.Call(id)]); await open.Dequeue();")]
    [InlineData("await flow.Call(id).WaitAsync(flow.CancellationToken); await Task.Yield();")]
    [InlineData(
        "await Task.CompletedTask; await Task.FromResult(1); await ValueTask.FromResult(1);"
    )]
    [InlineData("var done = new TaskCompletionSource(); done.SetResult(); await done.Task;")]
    [InlineData("using var gate = new SemaphoreSlim(2); await gate.WaitAsync();")]
    [InlineData(
        "await using var bytes = new MemoryStream(); bytes.WriteByte(1); await bytes.FlushAsync(); "
            + "await System.Text.Json.JsonSerializer.SerializeAsync(bytes, id); "
            + "_ = new StreamReader(bytes).ReadToEnd();"
    )]
    [InlineData(
        "log.LogInformation(\"At {Time}\", DateTime.UtcNow); Console.WriteLine($\"{DateTime.Now}\");"
    )]
    [InlineData(
        "await Task.WhenAny(flow.TryWaitForEvent<int>(id, null, new CancellationTokenSource().Token));"
    )]
    [InlineData(
        "var t = await Task.WhenAny(flow.Call(id), flow.Sleep(day)); await t; await flow.Call(id);"
    )]
    [InlineData(
        "try { await flow.Call(id); } catch (StepFailedException) { } await flow.Call(id);"
    )]
    [InlineData(
        "try { await flow.Call(id); } catch { await flow.Cleanup(() => flow.Call(id)); throw; }"
    )]
    [InlineData("for (var i = 0; i < 3; i++) await flow.Step(id, async () => i + Seen.Count);")]
    [InlineData(
        "try { await flow.Race(() => flow.Sleep(day)); } "
            + "finally { await flow.Cleanup(() => flow.Call(id)); }"
    )]
    public async Task Correct_code_gets_no_warning(string statements) =>
        Assert.Empty(await AnalyzeAsync(Workflow(statements)));

    [Theory]
    [InlineData("WVL022", "await flow.Call(id, DateTime.UtcNow);")]
    [InlineData("WVL022", "if (DateTime.Now.Hour > 9) await flow.Call(id);")]
    [InlineData("WVL022", "var w = Stopwatch.StartNew(); await flow.Call(id, w.Elapsed);")]
    [InlineData("WVL022", "log.LogInformation(\"{A}\", await flow.Call(id, DateTime.Now));")]
    [InlineData(
        "WVL023",
        "var key = $\"{Guid.NewGuid()}\"; await flow.Step(id, () => bank.PayAsync(key));"
    )]
    [InlineData(
        "WVL023",
        "List<Guid> all = []; all.Add(Guid.NewGuid()); await flow.Call(id, all);"
    )]
    [InlineData("WVL023", "await flow.Call(id, ids.Select(_ => Guid.NewGuid()));")]
    [InlineData("WVL023", "await flow.Call(id, Next()); Guid Next() => Guid.NewGuid();")]
    [InlineData("WVL035", "await flow.Call(id, id.GetHashCode() % 4);")]
    [InlineData("WVL027", "await flow.Step(id, async () => flow.ContinueAsNew(1));")]
    [InlineData("WVL027", "await flow.Call(id, flow.IdempotencyKey);")]
    [InlineData(
        "WVL028",
        "var n = 0; await flow.Step(id, async () => { n = 5; }); await flow.Call(id, n);"
    )]
    [InlineData(
        "WVL028",
        "var n = 0; await flow.Step(id, async () => { n++; }); await flow.Step(id, async () => n);"
    )]
    [InlineData(
        "WVL028",
        "var n = 0; await flow.Step(id, Run); if (n > 0) return; async Task Run() => n++;"
    )]
    [InlineData(
        "WVL028",
        "List<int> all = []; await flow.Step(id, async () => all.Add(1)); await flow.Call(id, all.Count);"
    )]
    [InlineData(
        "WVL028",
        "var b = new Bag(); await flow.Step(id, async () => b.Size = 1); await flow.Call(id, b);"
    )]
    [InlineData("WVL028", "await flow.Step(id, async () => ids[0] = id); await flow.Call(ids[0]);")]
    [InlineData("WVL029", "_ = flow.Step(id, Pay); await flow.Call(id);")]
    [InlineData("WVL029", "await flow.Call(id); _ = Flows.Notify(flow, id);")]
    [InlineData(
        "WVL033",
        "List<Task> l = []; for (var i = 0; i < 3; i++) l.Add(flow.Step(id, async () => i));"
    )]
    public async Task A_certain_mistake_is_an_error(string rule, string statements)
    {
        var finding = Assert.Single(await AnalyzeAsync(Workflow(statements)));

        Assert.Equal((rule, DiagnosticSeverity.Error), (finding.Id, finding.Severity));
    }

    [Theory]
    [InlineData("WVL022", "await flow.Call(id); Flows.Measure(DateTime.UtcNow);")]
    [InlineData(
        "WVL022",
        "var w = Stopwatch.StartNew(); await flow.Call(id); Flows.Measure(w.Elapsed);"
    )]
    [InlineData("WVL022", "await flow.Call(id); await Flows.Twice(async () => _ = DateTime.Now);")]
    [InlineData("WVL028", "var n = 0; await flow.Step(id, async () => ++n);")]
    [InlineData(
        "WVL028",
        "var n = 0; n = await flow.Step(id, async () => ++n); await flow.Call(id, n);"
    )]
    [InlineData(
        "WVL028",
        "var n = 0; await flow.Step(id, async () => ++n); log.LogInformation(\"{N}\", n);"
    )]
    [InlineData(
        "WVL028",
        "var n = 0; await flow.Step(id, async () => ++n); n = 2; await flow.Call(id, n);"
    )]
    [InlineData(
        "WVL028",
        "var b = new Bag(); await flow.Step(id, async () => b.Size = 1); await flow.Call(b.Name);"
    )]
    [InlineData(
        "WVL028",
        "var b = flow.Services.GetRequiredService<Bag>(); "
            + "await flow.Step(id, async () => b.Size = 1); await flow.Step(id, async () => b.Size);"
    )]
    [InlineData(
        "WVL028",
        "var t = default(string); await flow.Step(id, async () => t ??= id); await flow.Call(t ??= id);"
    )]
    [InlineData("WVL029", "_ = Flows.Notify(flow, id); await flow.WaitForEvent(id);")]
    public async Task Code_that_can_be_correct_gets_only_a_warning(string rule, string statements)
    {
        var finding = Assert.Single(await AnalyzeAsync(Workflow(statements)));

        Assert.Equal((rule, DiagnosticSeverity.Warning), (finding.Id, finding.Severity));
    }

    [Theory]
    [InlineData(
        "var w = Stopwatch.StartNew(); await flow.Call(id); w.Stop(); log.LogInformation(\"{T}\", w.Elapsed);"
    )]
    [InlineData(
        "var a = DateTime.UtcNow; await flow.Call(id); var t = DateTime.UtcNow - a; "
            + "if (t > day) log.LogWarning(\"Slow\");"
    )]
    [InlineData("using var s = log.BeginScope(Guid.NewGuid()); await flow.Call(id);")]
    [InlineData("Activity.Current?.SetTag(id, DateTime.UtcNow); await flow.Call(id);")]
    [InlineData(
        "new System.Diagnostics.Metrics.Meter(id).CreateGauge<long>(id).Record(Stopwatch.GetTimestamp());"
    )]
    [InlineData("var dice = new Random(); await flow.Step(id, async () => dice.Next());")]
    [InlineData(
        "List<Task> l = []; for (int i = 0, n = 3; i < n; i++) l.Add(flow.Step(id, async () => n));"
    )]
    [InlineData(
        "List<Task> l = []; for (var i = 0; ; i++) if (i > 2) { l.Add(flow.Step(id, async () => i)); break; }"
    )]
    public async Task A_value_that_cannot_change_the_replay_is_not_reported(string statements) =>
        Assert.Empty(await AnalyzeAsync(Workflow(statements)));

    [Fact]
    public async Task A_method_that_a_step_of_another_class_can_call_gets_only_warnings()
    {
        var findings = await AnalyzeAsync(
            """
            public class Audit
            {
                public string Describe(WorkflowContext flow) => $"{flow.IdempotencyKey} {DateTime.UtcNow}";
            }
            """
        );

        Assert.Equal(
            [DiagnosticSeverity.Warning, DiagnosticSeverity.Warning],
            findings.Select(one => one.Severity)
        );
    }

    [Fact]
    public async Task Only_workflows_are_checked_in_top_level_statements()
    {
        var findings = await AnalyzeAsync(
            """
            var started = DateTime.Now;
            var ready = Task.Delay(1);
            new ServiceCollection().AddWaverless(waverless => waverless
                .AddFunction("a/plain", () => Guid.NewGuid().ToString())
                .AddWorkflow<int>("a/lambda", async (context, _) => { await ready; await Task.Delay(2); })
                .AddWorkflow<int>("a/local", Local));

            static Task Local(WorkflowContext local, int input) => Task.Delay(3);
            """,
            OutputKind.ConsoleApplication
        );

        Assert.Equal(["await ready", "Task.Delay(2)", "Task.Delay(3)"], findings.Select(CodeOf));
        Assert.Contains(
            "'await context.Sleep(time)'",
            findings[1].GetMessage(),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "'await local.Sleep(time)'",
            findings[2].GetMessage(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Methods_of_nested_and_partial_classes_are_checked_once()
    {
        var findings = await AnalyzeAsync(
            """
            public partial class Outer
            {
                Task Run(WorkflowContext flow) => flow.Step("a", () => InStep(flow));

                class Inner { Task Run(WorkflowContext flow) => Task.Delay(1); }
            }

            public partial class Outer
            {
                async Task InStep(WorkflowContext flow) { await Task.Delay(2); await flow.Call("a/b"); }
            }
            """
        );

        Assert.Equal(["Task.Delay(1)", "flow.Call(\"a/b\")"], findings.Select(CodeOf));
    }

    [Fact]
    public async Task A_method_that_is_a_step_cannot_use_a_stored_context()
    {
        var findings = await AnalyzeAsync(
            """
            public class Saga(WorkflowContext flow)
            {
                Task Run() => flow.Step("a", Pay);

                Task Pay() => flow.Call("a/b");
            }
            """
        );

        Assert.Equal("WVL027", Assert.Single(findings).Id);
    }

    [Fact]
    public async Task A_context_of_another_library_is_ignored() =>
        Assert.Empty(
            await AnalyzeAsync(
                """
                namespace Other
                {
                    public class WorkflowContext { Task Run(WorkflowContext flow) => Task.Delay(1); }
                }
                """
            )
        );

    [Fact]
    public async Task Incomplete_code_is_still_checked()
    {
        var source = Workflow(
            "await flow.Step(id, () => missing.); await flow.; _ = DateTime.Now;"
        );

        var findings = await FindAsync(Compiled.Compile($"{Usings}\n{source}\n{Types}"));

        Assert.Equal("WVL022", Assert.Single(findings).Id);
    }

    private static string Workflow(string statements) =>
        $$"""
            public class Claims(
                IBank bank, HttpClient http, TimeProvider time, Stream stream, ILogger<Claims> log, ShopDb db,
                System.Data.Common.DbConnection sql, IKvStore store, IFunctionInvoker invoker)
            {
                private static int s_runs;
                private static readonly List<string> Seen = [];
                private static int Limit { get; set; }
                private readonly Random _random = new();
                private readonly Stopwatch _uptime = Stopwatch.StartNew();
                private readonly TaskCompletionSource _ready = new();
                private readonly SemaphoreSlim _gate = new(1);

                public async Task RunAsync(
                    WorkflowContext flow, string id, string[] ids, TimeSpan day, InvocationRequest request)
                {
                    {{statements}}
                }

                private Task Pay() => bank.PayAsync($"{Guid.NewGuid()}");
            }
            """;

    private static string CodeOf(Diagnostic finding) =>
        finding.Location.SourceTree!.GetText().ToString(finding.Location.SourceSpan);

    private static async Task<Diagnostic[]> AnalyzeAsync(
        string source,
        OutputKind kind = OutputKind.DynamicallyLinkedLibrary
    )
    {
        var compilation = Compiled.Compile($"{Usings}\n{source}\n{Types}");
        compilation = compilation.WithOptions(compilation.Options.WithOutputKind(kind));
        Assert.DoesNotContain(
            compilation.GetDiagnostics(),
            one => one.Severity == DiagnosticSeverity.Error
        );
        return await FindAsync(compilation);
    }

    private static async Task<Diagnostic[]> FindAsync(Compilation compilation)
    {
        var analyzers = ImmutableArray.Create<DiagnosticAnalyzer>(new WorkflowAnalyzer());
        var findings = await compilation.WithAnalyzers(analyzers).GetAnalyzerDiagnosticsAsync();
        return [.. findings.OrderBy(one => one.Location.SourceSpan.Start)];
    }
}
