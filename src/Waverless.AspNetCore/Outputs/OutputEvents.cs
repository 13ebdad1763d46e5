using System.Net.ServerSentEvents;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.AspNetCore.Problems;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Outputs;

namespace Waverless.AspNetCore.Outputs;

/// <summary>Writes an output as server-sent events.</summary>
internal sealed class OutputEvents(WorkOutput output) : IResult
{
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(15);
    private static readonly SseItem<string> Ping = new("{}", "ping")
    {
        ReconnectionInterval = TimeSpan.FromSeconds(1),
    };

    /// <summary>Makes an <c>EventSource</c> try again. After an error status, it would stop.</summary>
    public static Task AskToReconnectAsync(HttpContext context) =>
        context.Response.HasStarted || context.RequestAborted.IsCancellationRequested
            ? Task.CompletedTask
            : TypedResults.ServerSentEvents(AsyncEnumerable.Repeat(Ping, 1)).ExecuteAsync(context);

    public static Task RejectAsync(HttpContext context, string reason) =>
        context.Response.HasStarted
            ? Task.CompletedTask
            : ProblemWriter.WriteAsync(context, StatusTable.Of(InvocationStatus.NotFound), reason);

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        var request = httpContext.Request;
        if (
            !OutputCursor.TryParse(
                (string?)request.Headers["Last-Event-ID"] ?? request.Query["after"],
                out var cursor
            )
        )
        {
            await ProblemWriter.WriteAsync(
                httpContext,
                StatusTable.BadRequest,
                "'Last-Event-ID' or 'after' is invalid; expected the id of an event of this output."
            );
            return;
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            httpContext.RequestAborted,
            httpContext
                .RequestServices.GetRequiredService<IHostApplicationLifetime>()
                .ApplicationStopping
        );
        try
        {
            await using var pages = output
                .ReadPagesAsync(cursor, PingInterval, ending.Token)
                .GetAsyncEnumerator(ending.Token);
            httpContext.Response.Headers.CacheControl = "no-store";
            IResult result = await pages.MoveNextAsync()
                ? TypedResults.ServerSentEvents(EventsOfAsync(pages))
                : TypedResults.NoContent();
            await result.ExecuteAsync(httpContext);
        }
        catch (InvocationRefusedException missing)
            when (missing.Status == InvocationStatus.NotFound)
        {
            await RejectAsync(httpContext, missing.Message);
        }
        catch (Exception failure) when (failure is StorageException or OperationCanceledException)
        {
            await AskToReconnectAsync(httpContext);
        }
    }

    private static async IAsyncEnumerable<SseItem<string>> EventsOfAsync(
        IAsyncEnumerator<List<WorkOutputItem>> pages
    )
    {
        yield return Ping;
        do
        {
            foreach (var one in pages.Current.Select(EventOf).DefaultIfEmpty(Ping))
            {
                yield return one;
            }
        } while (await pages.MoveNextAsync());
    }

    // As plain data, a text would lose its carriage returns.
    private static SseItem<string> EventOf(WorkOutputItem item) =>
        new(
            $$"""{"step":{{item.Step}},"text":"{{JsonEncodedText.Encode(item.Text)}}"}""",
            item.Kind switch
            {
                WorkOutputKind.Reset => "reset",
                WorkOutputKind.End => "end",
                _ => null,
            }
        )
        {
            EventId = item.Id,
        };
}
