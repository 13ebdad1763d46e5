using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Waverless.Generators;

public sealed class UnseenTransactionTests
{
    private const string Send = "await jobs.EnqueueAsync(\"a/b\");";
    private const string Begin = "await using var t = await c.BeginTransactionAsync();";
    private const string InContext = "using var t = db.Database.BeginTransaction();" + Send;

    public static string[] Rules => ["WVL043"];

    [Theory]
    [InlineData(Begin + Send + "t.Commit();", true)]
    [InlineData(Begin + "if (c is null) { t.Commit(); return; }" + Send + "t.Commit();", true)]
    [InlineData(Begin + "await s.EnqueueTextAsync(\"b\", \"\");", true)]
    [InlineData(Send + Begin + "t.Commit();" + Send, false)]
    [InlineData("using (c.BeginTransaction()) { }" + Send, false)]
    [InlineData(Begin + "await jobs.InTransaction(t).EnqueueAsync(\"a/b\");", false)]
    [InlineData(Begin + "var j = jobs.OutsideTransaction(); await j.EnqueueAsync(\"a/b\");", false)]
    [InlineData(Begin + "await _left.EnqueueAsync(\"a/b\");", false)]
    [InlineData(Begin + "await _assigned!.EnqueueAsync(\"a/b\");", false)]
    [InlineData(Begin + "await Left.EnqueueAsync(\"a/b\");", false)]
    [InlineData(Begin + "await MailAsync(_left);", false)]
    [InlineData(
        "async Task Local() => await _left.EnqueueAsync(\"a/b\");" + Begin + "await Local();",
        false
    )]
    [InlineData("_left = jobs;" + Begin + "await _left.EnqueueAsync(\"a/b\");", true)]
    [InlineData("AddDbContext<Db>();" + InContext, true)]
    [InlineData("AddDbContext<Db>(); AddWaverlessDbContext<Db>();" + InContext, false)]
    [InlineData("using var t = await OpenAsync();" + Send, true)]
    [InlineData(Begin + "await ((IMail)this).MailAsync(jobs);", true)]
    [InlineData(Begin + "await MailAsync(jobs.InTransaction(t));", false)]
    [InlineData("async Task Local() => await MailAsync(jobs);" + Begin + "await Local();", true)]
    public async Task A_send_is_reported_if_it_would_miss_the_transaction(
        string code,
        bool isReported
    )
    {
        var found = await Compiled
            .Compile(
                $$"""
                using System.Data.Common;
                using Waverless.Jobs;
                interface Facade { IDisposable BeginTransaction(); }
                interface Db { Facade Database { get; } }
                interface IMail { Task MailAsync(IJobs jobs); }
                abstract class C(IJobs injected) : IMail
                {
                    IJobs _left = injected.OutsideTransaction();
                    readonly IJobs? _assigned;
                    C(IJobs jobs, int _) : this(jobs) => _assigned = jobs.OutsideTransaction();
                    IJobs Left => _assigned?.OutsideTransaction() ?? _left;
                    public async Task MailAsync(IJobs jobs) { {{Send}} }
                    public abstract void AddDbContext<T>();
                    public abstract void AddWaverlessDbContext<T>();
                    public abstract Task<Db> CreateDbContextAsync();
                    async Task<IDisposable> OpenAsync() =>
                        (await CreateDbContextAsync()).Database.BeginTransaction();
                    async Task F(DbConnection c, Db db, IJobs jobs, IKvStore s) { {{code}} }
                }
                """
            )
            .WithAnalyzers([new UnseenTransactionAnalyzer()])
            .GetAllDiagnosticsAsync(TestContext.Current.CancellationToken);

        Assert.Equal(
            isReported ? Rules : [],
            found
                .Where(one => one.Severity >= DiagnosticSeverity.Warning && one.Id != "CS1701")
                .Select(one => one.Id)
        );
    }

    [Theory]
    [InlineData(Begin + Send + "t.Commit();", true)]
    [InlineData(Begin + "if (c is null) { t.Rollback(); return; }" + Send + "t.Commit();", true)]
    [InlineData(
        Begin + "await jobs.InTransaction(t).EnqueueAsync(\"a/b\");" + Send + "t.Commit();",
        true
    )]
    [InlineData(
        Begin + "t.Commit();" + Send + "await using var u = c.BeginTransaction(); u.Commit();",
        false
    )]
    [InlineData(Begin + "if (c is null) { t.Rollback();" + Send + "return; } t.Commit();", false)]
    [InlineData(Begin + "jobs = jobs.InTransaction(t);" + Send + "t.Commit();", false)]
    [InlineData(
        Begin + "Func<Task> later = async () => {" + Send + "}; t.Commit(); await later();",
        false
    )]
    [InlineData(Begin + "await MailAsync(jobs, false); t.Commit();", false)]
    public async Task Only_a_send_that_certainly_misses_the_transaction_is_an_error(
        string code,
        bool isError
    )
    {
        var found = await Compiled
            .Compile(
                $$"""
                using System.Data.Common;
                using Waverless.Jobs;
                class C
                {
                    async Task MailAsync(IJobs jobs, bool sends) { if (sends) {{Send}} }
                    async Task F(DbConnection c, IJobs jobs) { {{code}} }
                    [Waverless.Jobs.Methods.Job]
                    async Task InJob(DbConnection c, IJobs jobs) { {{code}} }
                }
                """
            )
            .WithAnalyzers([new UnseenTransactionAnalyzer()])
            .GetAllDiagnosticsAsync(TestContext.Current.CancellationToken);

        Assert.Equal(
            isError ? Rules : [],
            found.Where(one => one.Severity == DiagnosticSeverity.Error).Select(one => one.Id)
        );
    }
}
