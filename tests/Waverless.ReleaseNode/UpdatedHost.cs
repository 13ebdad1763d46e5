using Waverless.Hosting;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.ReleaseNode;

/// <summary>
/// The host of the rolling update. Each effect of an order appends a word to a key, so that a lost or
/// repeated effect changes the key's value.
/// </summary>
internal static class UpdatedHost
{
    public const int Shops = 4;

    /// <summary>Runs until the standard input ends.</summary>
    public static async Task RunAsync(string[] settings)
    {
        var builder = WebApplication.CreateSlimBuilder(settings);
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning);
        builder.Services.AddWaverless(waverless =>
        {
            for (var number = 0; number < Shops; number++)
            {
                AddShop(waverless, $"shop{number}", $"shop{(number + 1) % Shops}");
            }

            if (builder.Configuration["Database"] is { } database)
            {
                waverless.UsePostgres(database);
            }
        });
        await using var app = builder.Build();
        app.MapWaverless();
        app.MapPost("/workflows/{shop}/{id}/{action}", CommandAsync);
        await app.StartAsync();
        await Task.Factory.StartNew(Console.In.ReadToEnd, TaskCreationOptions.LongRunning);
        await app.StopAsync();
    }

    private static void AddShop(IWaverlessBuilder waverless, string shop, string next)
    {
        waverless.AddFunction(
            $"{shop}/place",
            async (FunctionContext context) =>
            {
                var id = await context.ReadTextAsync();
                var receipt = $"{Guid.NewGuid():N}";
                await AppendAsync(context, id, receipt);
                await context.EnqueueTextAsync($"{next}/forward", id);
                return receipt;
            },
            f => f.Post().Reads("order_{}").Writes("order_{}").Sends($"{next}/forward")
        );
        waverless.AddFunction(
            $"{next}/forward",
            async (string id, FunctionContext context) =>
            {
                await context.EnqueueTextAsync($"{shop}/book", id);
            },
            f => f.OnMessage().Sends($"{shop}/book")
        );
        waverless.AddFunction(
            $"{shop}/book",
            (string id, FunctionContext context) => AppendAsync(context, id, "booked"),
            f => f.OnMessage().Reads("order_{}").Writes("order_{}")
        );
        waverless.AddFunction(
            $"{shop}/read",
            async (FunctionContext context) =>
                await context.GetTextAsync($"order_{await context.ReadTextAsync()}") ?? "",
            f => f.Post().Reads("order_{}")
        );
        waverless.AddFunction(
            $"{shop}/note",
            (Note note, FunctionContext context) => AppendAsync(context, note.Id, note.Text),
            f => f.OnMessage().Reads("order_{}").Writes("order_{}")
        );
        waverless.AddWorkflow(
            $"{shop}/deliver",
            async (WorkflowContext flow, Note order) =>
            {
                var label = await flow.Step(
                    "label",
                    () => Task.FromResult(order with { Text = $"{Guid.NewGuid():N}" })
                );
                await flow.Call($"{shop}/note", label);
                flow.OnFailure(() => flow.Call($"{shop}/note", order with { Text = "undone" }));
                await flow.Sleep(TimeSpan.FromMilliseconds(500));
                await flow.Call($"{shop}/note", await flow.WaitForEvent<Note>("approval"));
                return label;
            }
        );
    }

    private static async Task AppendAsync(FunctionContext context, string id, string word)
    {
        var before = await context.GetTextAsync($"order_{id}");
        await context.SetTextAsync($"order_{id}", $"{before} {word}".Trim());
    }

    private static async Task<IResult> CommandAsync(
        string shop,
        string id,
        string action,
        IWorkflows workflows
    )
    {
        var name = $"{shop}/deliver";
        try
        {
            switch (action)
            {
                case "start":
                    var options = new WorkflowOptions { Id = id };
                    await workflows.StartAsync(name, new Note(id, ""), options);
                    return Results.Ok();
                case "approve":
                    await workflows.RaiseEventAsync(name, id, "approval", new Note(id, "approved"));
                    return Results.Ok();
                default:
                    var found = await workflows.FindAsync(name, id);
                    return Results.Text($"{found?.State} {found?.Result?.Text}");
            }
        }
        catch (Exception exception)
        {
            return Results.Text(exception.Message, statusCode: 503);
        }
    }

    internal sealed record Note(string Id, string Text);
}
