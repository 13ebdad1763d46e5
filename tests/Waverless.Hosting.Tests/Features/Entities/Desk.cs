using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Runtime;

namespace Waverless.Hosting.Entities;

[Entity("ticket_{Tenant}_{Id}", PartitionBy = nameof(Tenant))]
[Index(nameof(Tenant), nameof(Code), IsUnique = true)]
public sealed partial record Ticket(
    string Tenant,
    int Id,
    [property: Index] int Rank,
    string? Code = null
);

[Entity("ticket_{Tenant}_{Id}")]
public sealed partial record PlainTicket(string Tenant, int Id, [property: Index] int Rank);

[Entity("ticket_{Tenant}_{Id}", PartitionBy = nameof(Tenant))]
public sealed partial record NextTicket(string Tenant, int Id, [property: Index] int Score)
{
    public static EntityMigration<NextTicket> Migration { get; } =
        EntityMigration.From((PlainTicket old) => new NextTicket(old.Tenant, old.Id, -old.Rank));
}

[Entity("note!{Id}/{Owner}", PartitionBy = nameof(Owner))]
public sealed partial record Note(int Id, long Owner);

[Entity("account_{Id}", PartitionBy = nameof(Id))]
public sealed partial record Account(string Id);

[Entity("plan_{Id}")]
public sealed partial record Plan(int Id, [property: Index] int Price);

/// <summary>A node with the partitioned app <c>desk</c>, whose function runs the code of a test.</summary>
internal sealed class Desk : IAsyncDisposable
{
    private Func<FunctionContext, Task> _code = _ => Task.CompletedTask;

    public TestNode Node { get; private set; } = null!;

    public IKvStore Store => Node.Store("desk");

    public DeployedApp App => Node.Node.Catalog.Current.Apps["desk"];

    public static async Task<Desk> StartAsync(
        CommitMode commit = CommitMode.Atomic,
        Action<IWaverlessBuilder>? add = null
    )
    {
        var desk = new Desk();
        desk.Node = await TestNode.StartAsync(waverless =>
        {
            waverless
                .UseMemory()
                .AddFunction(
                    "desk/run",
                    (FunctionContext context) => desk._code(context),
                    f =>
                    {
                        f.Writes<Ticket>().Reads<Plan>().Commit(commit);

                        // With keys of two names, only an atomic function can query by its inherited key.
                        if (commit == CommitMode.Atomic)
                        {
                            f.Writes<Note>();
                        }
                    }
                );
            add?.Invoke(waverless);
        });
        return desk;
    }

    /// <summary>Returns another partition key of the same partition.</summary>
    public string NeighborOf(string key) =>
        Enumerable
            .Range(0, 10_000)
            .Select(number => $"{key}{number}")
            .First(other =>
                App.Declared.PartitionOfValue(other) == App.Declared.PartitionOfValue(key)
            );

    public async Task RunAsync(string? key, Func<FunctionContext, Task> code)
    {
        _code = code;
        var result = await Node.Invoker.InvokeAsync(
            new InvocationRequest("desk/run") { PartitionKey = key }
        );
        Assert.True(result.IsCompleted, result.Error);
    }

    public async Task<IReadOnlyList<string>> CheckAsync() =>
        (await Node.Services.GetRequiredService<IStoreMaintenance>().VerifyAsync()).Defects;

    /// <summary>Returns tickets in random order. Half of them belong to the tenant <c>a</c>.</summary>
    public static List<Ticket> Tickets(int seed, int count)
    {
        var random = new Random(seed);
        string[] special = ["ab", "a b!/=", "Zoë", new('é', 90)];
        string Tenant() =>
            random.Next(4) switch
            {
                0 => $"t{random.Next(100)}",
                1 => special[random.Next(4)],
                _ => "a",
            };
        return
        [
            .. Enumerable
                .Range(0, count)
                .Select(id => new Ticket(Tenant(), id, random.Next(-20, 20))),
        ];
    }

    public static string KeyOf(Ticket ticket) => $"{Ticket.KeyOf(ticket.Tenant, ticket.Id)}";

    public ValueTask DisposeAsync() => Node.DisposeAsync();
}
