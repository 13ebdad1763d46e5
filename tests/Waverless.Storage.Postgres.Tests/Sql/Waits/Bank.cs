using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Permissions;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// Functions that run a plan such as <c>row:1 lock:a key:a call:bank/row:2+key:b</c>, and record it in the
/// table <c>done</c>. In a plan, <c>#</c> stands for the number of the run.
/// </summary>
internal sealed class Bank
{
    public const string Tables = """
        CREATE TABLE accounts AS SELECT id, 0 AS balance FROM generate_series(0, 3) id;
        CREATE TABLE done (id text PRIMARY KEY, plan text)
        """;

    private readonly ConcurrentDictionary<string, TaskCompletionSource> _signals = new();
    private readonly ConcurrentQueue<string> _runs = new();

    /// <summary>The other apps that plans can call.</summary>
    public string[] CalledApps { get; set; } = [];

    public int Runs => _runs.Count;

    public int RunsOf(string id) => _runs.Count(one => one == id);

    public static Task<InvocationResult> CallAsync(
        PostgresHost host,
        string plan,
        string? id = null,
        string app = "bank",
        string function = "run"
    ) =>
        Task.Run(() =>
            host.CallAsync($"{app}/{function}", new Order(id ?? $"{Guid.NewGuid()}", plan)).AsTask()
        );

    public TaskCompletionSource Signal(string name) =>
        _signals.GetOrAdd(name, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

    public void AddTo(
        IWaverlessBuilder waverless,
        string app = "bank",
        Action<FunctionBuilder>? configure = null
    ) =>
        waverless.AddFunction(
            $"{app}/run",
            RunAsync,
            f =>
            {
                f.Post().Rpc().OnMessage().Reads("k_{}").Writes("k_{}");
                Array.ForEach(CalledApps, called => f.Calls($"{called}/run"));
                configure?.Invoke(f);
            }
        );

    /// <summary>Adds <c>bank/plain</c>, which has no SQL, and <c>bank/flow</c>, which has one step.</summary>
    public void AddVariants(IWaverlessBuilder waverless) =>
        waverless
            .AddFunction(
                "bank/plain",
                (Order order, FunctionContext context) => RunAsync(order, null!, context),
                f => f.Post().Reads("k_{}").Writes("k_{}")
            )
            .AddWorkflow(
                "bank/flow",
                (WorkflowContext flow, Order order) =>
                    flow.Step(
                        "plan",
                        async () =>
                        {
                            // Requesting the context begins the step's transaction in the store.
                            var isOnlySql = order
                                .Plan.Split(' ')
                                .All(step => step.Split(':')[0] is "row" or "set" or "wait");
                            await RunAsync(
                                order,
                                flow.Services.GetRequiredService<NpgsqlTransaction>(),
                                isOnlySql ? null! : JoinedService.Current!
                            );
                            return order.Id;
                        }
                    ),
                f => f.Reads("k_{}").Writes("k_{}")
            );

    private async Task RunAsync(Order order, NpgsqlTransaction sql, FunctionContext context)
    {
        _runs.Enqueue(order.Id);
        foreach (
            var (index, step) in order.Plan.Replace("#", $"{RunsOf(order.Id)}").Split(' ').Index()
        )
        {
            var (verb, name) = (step.Split(':')[0], step.Split(':', 2)[1]);
            var update = $"UPDATE accounts SET balance = balance + 1 WHERE id = {name}";
            switch (verb)
            {
                case "row":
                    await SqlDatabase.RunAsync(sql, update);
                    break;
                case "undo":
                    await sql.SaveAsync("s");
                    await SqlDatabase.RunAsync(sql, update);
                    await sql.RollbackAsync("s");
                    break;
                case "key":
                    await context.SetTextAsync(
                        $"k_{name}",
                        await context.GetTextAsync($"k_{name}") + "x"
                    );
                    break;
                case "lock":
                    (await context.LockAsync($"k_{name}")).Dispose();
                    break;
                case "call":
                    var inner = new Order(
                        $"{order.Id}/{index}",
                        name.Split('/', 2)[1].Replace('+', ' ')
                    );
                    var result = await context.CallAsync(
                        $"{name.Split('/')[0]}/run",
                        SqlDatabase.Json(inner)
                    );
                    if (!result.IsCompleted)
                    {
                        throw new InvocationRefusedException(result.Status, result.Error!);
                    }

                    break;
                case "raise":
                    await SqlDatabase.RunAsync(sql, $"DO $$BEGIN RAISE SQLSTATE '{name}'; END$$");
                    break;
                case "block":
                    SpinWait.SpinUntil(
                        () => Signal(name).Task.IsCompleted,
                        TimeSpan.FromMinutes(1)
                    );
                    break;
                case "set":
                    Signal(name).TrySetResult();
                    break;
                default:
                    await Signal(name).Task;
                    break;
            }
        }

        if (sql is not null)
        {
            await SqlDatabase.RunAsync(
                sql,
                $"INSERT INTO done VALUES ('{order.Id}', '{order.Plan}')"
            );
        }
    }

    public sealed record Order(string Id, string Plan);
}
