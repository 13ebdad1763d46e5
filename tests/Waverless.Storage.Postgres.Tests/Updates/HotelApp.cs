using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Entities;
using Waverless.Hosting;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Updates;

[Entity("booking_{Id}")]
internal sealed partial record BookingV1(Guid Id, string Room);

[Entity("booking_{Id}")]
internal sealed partial record BookingV2(Guid Id, [property: Index] string Room, int Guests = 1);

[Entity("guest_{Id}")]
internal sealed partial record GuestV1(int Id, string Name);

[Entity("guest_{Id}")]
internal sealed partial record GuestV2(int Id, string First, string Last)
{
    public static EntityMigration<GuestV2> Migration { get; } =
        EntityMigration.From((GuestV1 old) => new GuestV2(old.Id, old.Name[..3], old.Name[4..]));
}

/// <summary>
/// Two versions of an app. Version 2 renames a message handler and adds an index. Each
/// version has a route, a message handler, a timer and a workflow that the other version lacks.
/// </summary>
internal static class HotelApp
{
    public static void Add(IWaverlessBuilder waverless, int version)
    {
        int[] sender = [version];
        var told = version == 1 ? "tell" : "notify";
        foreach (var route in (string[])["hotel/book", $"hotel/book{version}"])
        {
            waverless.AddFunction(
                route,
                async (FunctionContext context) =>
                {
                    var id = Guid.NewGuid();
                    await (
                        version == 1
                            ? context.SaveAsync(new BookingV1(id, "7"))
                            : context.SaveAsync(new BookingV2(id, "7"))
                    );
                    await context.EnqueueJsonAsync($"hotel/{told}", sender);
                    await context.EnqueueJsonAsync($"hotel/audit{version}", sender);
                    await context.StartWorkflowAsync("hotel/stay", sender);
                    await context.StartWorkflowAsync($"hotel/clean{version}", sender);
                    return version;
                },
                f =>
                    (version == 1 ? f.Writes<BookingV1>() : f.Writes<BookingV2>())
                        .Post()
                        .Sends($"hotel/{told}")
                        .Sends($"hotel/audit{version}")
                        .Sends("hotel/stay")
                        .Sends($"hotel/clean{version}")
            );
        }

        AddCounter(
            waverless,
            told,
            "told",
            f => (version == 1 ? f : f.FormerNames("tell")).OnMessage()
        );
        AddCounter(waverless, $"audit{version}", "audited", f => f.OnMessage());
        waverless.AddFunction(
            $"hotel/tick{version}",
            (FunctionContext context) => CountAsync(context, "tick", version),
            f => f.Timer("1s").Writes("tick_{}")
        );
        AddCounter(waverless, "stayed", "stayed", f => f.OnMessage());
        AddCounter(waverless, "cleaned", "cleaned", f => f.OnMessage());
        waverless
            .AddWorkflow(
                "hotel/stay",
                (WorkflowContext workflow, int[] origin) =>
                    RunAsync(workflow, "hotel/stayed", origin)
            )
            .AddWorkflow(
                $"hotel/clean{version}",
                (WorkflowContext workflow, int[] origin) =>
                    RunAsync(workflow, "hotel/cleaned", origin)
            );
        AddSql(waverless, "hotel/pay");
        if (version == 2)
        {
            waverless.BuildIndexes<BookingV2>("hotel");
        }
    }

    /// <summary>Adds a function that inserts a row and writes a key in one commit.</summary>
    public static void AddSql(IWaverlessBuilder waverless, string function) =>
        waverless.AddFunction(
            function,
            async (NpgsqlTransaction sql, FunctionContext context) =>
            {
                const string Insert = "INSERT INTO payments DEFAULT VALUES";
                await using var command = new NpgsqlCommand(Insert, sql.Connection, sql);
                await command.ExecuteNonQueryAsync();
                await context.SetTextAsync("paid", "1");
            },
            f => f.Post().OnMessage().Writes("paid")
        );

    private static async Task RunAsync(WorkflowContext workflow, string last, int[] origin)
    {
        await workflow.Step("first", () => Task.FromResult(1));
        await workflow.Sleep(TimeSpan.FromMilliseconds(300));
        await workflow.Call(last, origin);
    }

    /// <summary>Adds a function that writes a key with the sender's version for each run.</summary>
    private static void AddCounter(
        IWaverlessBuilder waverless,
        string function,
        string prefix,
        Action<FunctionBuilder> trigger
    ) =>
        waverless.AddFunction(
            $"hotel/{function}",
            (FunctionContext context, int[] origin) => CountAsync(context, prefix, origin[0]),
            f => trigger(f.Writes(prefix + "_{}"))
        );

    private static async Task CountAsync(FunctionContext context, string prefix, int version) =>
        await context.SetTextAsync($"{prefix}_{version}{Guid.NewGuid():N}", "1");
}
