using System.Text.Json.Serialization;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Flow;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Storage.Postgres.Batches;

internal enum Act
{
    Count,
    Send,
    SendOnce,
    Log,
    Insert,
    Add,
    UpdateAndRead,
    UseService,

    // These can keep a batch from sharing its transaction.
    Throw,
    BreakSql,
    Lock,
    Refuse,
    Wait,
    Skip,
    Call,
    Trigger,
}

/// <summary>A message that lists the actions of its function. Each run has its own keys and rows.</summary>
internal sealed record RandomWork(string Run, int Number, Act[] Acts, DateTimeOffset ReadyAt)
{
    public async Task<FunctionResponse> RunAsync(FunctionContext context)
    {
        var db = new Lazy<NotesDb>(context.Services.GetRequiredService<NotesDb>);
        foreach (var act in Acts)
        {
            switch (act)
            {
                case Act.Count:
                    await context.SetTextAsync(
                        $"k_{Run}",
                        $"{await context.GetTextAsync($"k_{Run}")} {Number}"
                    );
                    break;
                case Act.Send:
                    await SendAsync("mail");
                    break;
                case Act.SendOnce:
                    await context.EnqueueTextAsync(
                        "mail",
                        $"{Run} once",
                        new MessageOptions { IdempotencyKey = Run }
                    );
                    break;
                case Act.Log:
                    Assert.InRange(context.Events.Count, 1, 32);
                    break;
                case Act.Insert or Act.BreakSql:
                    await SqlDatabase.RunAsync(
                        context.Services.GetRequiredService<NpgsqlTransaction>(),
                        $"INSERT INTO \"Notes\" VALUES ('{Run}', {Number} / {(act == Act.Insert ? 1 : 0)})"
                    );
                    break;
                case Act.Add:
                    db.Value.Add(new BatchNote { Run = Run, Value = await Notes().CountAsync() });
                    await db.Value.SaveChangesAsync();
                    break;
                case Act.UpdateAndRead:
                    await Notes()
                        .ExecuteUpdateAsync(all =>
                            all.SetProperty(one => one.Value, one => one.Value + 10)
                        );
                    await SendAsync($"sum {(await Notes().ToListAsync()).Sum(one => one.Value)}");
                    break;
                case Act.UseService:
                    var scoped = context.Services.GetRequiredService<List<int>>();
                    scoped.Add(Number);
                    await SendAsync($"service {scoped.Sum()}");
                    break;
                case Act.Throw:
                    throw new InvalidOperationException("Declined.");
                case Act.Lock:
                    // Two events exceed the limit of one run.
                    for (var at = 0; at < 33; at++)
                    {
                        await context.LockAsync($"k_{Run}-{Number}-{at}");
                    }

                    break;
                case Act.Refuse:
                    return FunctionResponse.Empty(422);
                case Act.Wait
                    when context.Services.GetRequiredService<TimeProvider>().GetUtcNow() < ReadyAt:
                    throw new RetryLaterException(TimeSpan.FromSeconds(5 + Number));
                case Act.Call:
                    await SendAsync(
                        $"call {(await context.CallAsync(new("shop", "peek"), SqlDatabase.Json(this))).Text}"
                    );
                    break;
                case Act.Trigger:
                    await context.SetTextAsync($"watched_{Run}", $"{Run} changed by {Number}");
                    break;
            }
        }

        return FunctionResponse.Empty(204);

        IQueryable<BatchNote> Notes() => db.Value.Notes.Where(one => one.Run == Run);

        async Task SendAsync(string text) =>
            await context.EnqueueTextAsync("mail", $"{Run} {Number} {text}");
    }
}

internal sealed class BatchNote
{
    public int Id { get; set; }

    public required string Run { get; init; }

    public int Value { get; init; }
}

internal sealed class NotesDb(DbContextOptions<NotesDb> options) : DbContext(options)
{
    public const string Table =
        """CREATE TABLE "Notes" ("Run" text, "Value" int, "Id" serial, began timestamp DEFAULT now())""";

    public DbSet<BatchNote> Notes => Set<BatchNote>();
}

[JsonSourceGenerationOptions(System.Text.Json.JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(RandomWork))]
internal sealed partial class WorkJson : JsonSerializerContext;

[Functions("shop", Json = typeof(WorkJson))]
internal static class WorkFunctions
{
    [Function("method_single", Concurrency = 1), QueueTrigger, Retry(Attempts = 1)]
    [Reads("k_{}"), Writes("k_{}"), Writes("watched_{}"), Sends("mail")]
    public static Task<FunctionResponse> SingleAsync(RandomWork work, FunctionContext context) =>
        work.RunAsync(context);

    [Function("method_batch", Concurrency = 1), QueueTrigger, Retry(Attempts = 1), Batch(32, 100)]
    [Reads("k_{}"), Writes("k_{}"), Writes("watched_{}"), Sends("mail")]
    public static Task<FunctionResponse> BatchAsync(RandomWork work, FunctionContext context) =>
        work.RunAsync(context);
}
