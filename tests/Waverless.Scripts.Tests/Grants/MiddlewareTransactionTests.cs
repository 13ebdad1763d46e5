using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Wasm.Support;
using Waverless.Workflows;

namespace Waverless.Scripts.Grants;

public sealed class MiddlewareTransactionTests
{
    [FullRunFact]
    [ExpectsLog(LogId.DeploymentWarning)]
    public async Task The_rows_of_middleware_commit_with_functions_grants_guests_and_steps()
    {
        JavaScriptEngine.Require();
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        var ct = TestContext.Current.CancellationToken;
        using var server = PostgresServer.Start("fsync=off");
        await using var database = NpgsqlDataSource.Create(server.ConnectionString);
        await using var create = database.CreateCommand("CREATE TABLE marks (id bigint)");
        await create.ExecuteNonQueryAsync(ct);
        var (rejects, committed) = (false, 0);
        await using var host = await ScriptTestHost.StartAsync(
            scripts => scripts.AddJavaScript().Grant("mark", MarkAsync),
            waverless =>
                waverless
                    .UsePostgres($"{server.ConnectionString};Maximum Pool Size=8")
                    .AddFunction("net/run", MarkAsync)
                    .AddWorkflow(
                        "net/flow",
                        (WorkflowContext flow, int _) =>
                            flow.Step(
                                "mark",
                                () =>
                                    MarkAsync(flow.Services.GetRequiredService<NpgsqlTransaction>())
                            )
                    )
                    .UseFunctionMiddleware(
                        async (context, next) =>
                        {
                            context.OnCompleted(outcome =>
                                Task.FromResult(
                                    Interlocked.Add(ref committed, outcome.IsCommitted ? 1 : 0)
                                )
                            );
                            var transaction =
                                context.Services.GetRequiredService<NpgsqlTransaction>();
                            await MarkAsync(transaction);
                            var result = await next(context);
                            await MarkAsync(transaction);
                            return rejects
                                ? InvocationResult.Fail(
                                    InvocationStatus.PermissionDenied,
                                    "Rejected."
                                )
                                : result;
                        }
                    )
        );
        await host.DeployAsync(
            "script",
            Script.JavaScript("export const run = (_, { mark }) => mark();")
        );
        var guest = new Dictionary<string, byte[]>
        {
            ["app.yaml"] = "fns: {run: {rpc: , commit: atomic}}"u8.ToArray(),
            ["app.wasm"] = Wat.Assemble(
                """(module (memory (export "memory") 1) (func (export "run")))"""
            ),
        };
        await host.DeployAsync("guest", AppSource.FromFiles(guest));
        var workflows = host.Services.GetRequiredService<IWorkflows>();

        await workflows.WaitAsync(
            "net/flow",
            await workflows.StartAsync("net/flow", 1, ct: ct),
            ct
        );
        foreach (var function in new[] { "net/run", "script/run", "guest/run" })
        {
            rejects = false;
            await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => host.CallAsync(function)));
            rejects = true;
            Assert.Equal(
                InvocationStatus.PermissionDenied,
                (await host.InvokeAsync(function)).Status
            );
        }

        await using var count = database.CreateCommand(
            "SELECT count(*) || ' in ' || count(DISTINCT id) FROM marks"
        );
        Assert.Equal($"{3 + (12 * (3 + 3 + 2))} in 37", await count.ExecuteScalarAsync(ct));
        Assert.Equal(37, committed);
    }

    private static async Task MarkAsync(NpgsqlTransaction transaction)
    {
        await using var insert = new NpgsqlCommand(
            "INSERT INTO marks VALUES (txid_current())",
            transaction.Connection
        );
        await insert.ExecuteNonQueryAsync();
    }
}
