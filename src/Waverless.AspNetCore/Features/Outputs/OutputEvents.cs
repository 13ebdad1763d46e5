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
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);

    /// <summary>Makes an <c>EventSource</c> try again. After an error status, it would stop.</summary>
    public static Task AskToReconnectAsync(HttpContext context)
    {
        if (context.Response.HasStarted || context.RequestAborted.IsCancellationRequested)
        {
            return Task.CompletedTask;
        }

        _ = TryReadCursor(context.Request, out var cursor);
        LiveResponse.PrepareNodeEvents(context);
        return TypedResults
            .ServerSentEvents(AsyncEnumerable.Repeat(PingAt(cursor), 1))
            .ExecuteAsync(context);
    }

    public static Task RejectAsync(HttpContext context, string reason) =>
        context.Response.HasStarted
            ? Task.CompletedTask
            : ProblemWriter.WriteAsync(context, StatusTable.Of(InvocationStatus.NotFound), reason);

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        if (!TryReadCursor(httpContext.Request, out var cursor))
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
            LiveResponse.PrepareNodeEvents(httpContext);
            IResult result = await pages.MoveNextAsync()
                ? TypedResults.ServerSentEvents(EventsOfAsync(pages, cursor))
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

    private static bool TryReadCursor(HttpRequest request, out OutputCursor cursor)
    {
        string? last = request.Headers["Last-Event-ID"];
        return OutputCursor.TryParse(
            string.IsNullOrEmpty(last) ? request.Query["after"] : last,
            out cursor
        );
    }

    private static async IAsyncEnumerable<SseItem<string>> EventsOfAsync(
        IAsyncEnumerator<List<WorkOutputItem>> pages,
        OutputCursor cursor
    )
    {
        yield return PingAt(cursor);
        do
        {
            if (pages.Current is [])
            {
                yield return PingAt(cursor);
            }

            foreach (var item in pages.Current)
            {
                cursor = item.At;
                yield return EventOf(item);
            }
        } while (await pages.MoveNextAsync());
    }

    // Each connection starts without a last event id, so a ping without one would erase the position.
    private static SseItem<string> PingAt(OutputCursor cursor) =>
        new("{}", "ping")
        {
            EventId = cursor == default ? null : cursor.ToString(),
            ReconnectionInterval = ReconnectDelay,
        };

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
