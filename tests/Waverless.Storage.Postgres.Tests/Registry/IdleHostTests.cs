using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Storage.Postgres.Registry;

public sealed partial class IdleHostTests
{
    private const int Renewals = 4;

    [FullRunFact]
    public async Task An_idle_host_runs_two_statements_for_its_lease_and_one_for_its_outbox()
    {
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        using var server = PostgresServer.Start("fsync=off", "log_statement=all");
        await using var host = await PostgresHost.StartAsync(w =>
            w.UsePostgres(server.ConnectionString)
        );

        // The statements of the start are followed by those of the idle host.
        var idle = await Eventually.ReadAsync(
            async () => LastRounds(await File.ReadAllTextAsync(Path.Combine(server.Folder, "log"))),
            statements => statements.Distinct().Count() == 3
        );

        Assert.Equal(Renewals, idle.Count(IsRenewal));
        Assert.Equal(
            Renewals,
            idle.Count(sql => sql.Contains("FROM wv_shard", StringComparison.Ordinal))
        );
        Assert.Contains(idle, sql => sql.Contains("partition = -1", StringComparison.Ordinal));
    }

    private static bool IsRenewal(string sql) =>
        sql.StartsWith("UPDATE wv_node", StringComparison.Ordinal);

    /// <summary>Returns the statements between the last renewals. Empty if there are too few.</summary>
    private static List<string> LastRounds(string log)
    {
        var all = Statements().Matches(log).Select(match => match.Groups[1].Value).ToList();
        var renewals = all.Index().Where(one => IsRenewal(one.Item)).ToList();
        return renewals.Count > Renewals
            ? all[renewals[^(Renewals + 1)].Index..renewals[^1].Index]
            : [];
    }

    [GeneratedRegex(@"LOG:  (?:statement|execute [^:]*): (.*(?:\n\t.*)*)")]
    private static partial Regex Statements();
}
