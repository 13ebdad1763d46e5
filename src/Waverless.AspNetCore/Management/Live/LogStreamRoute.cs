using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;

namespace Waverless.AspNetCore.Management.Live;

/// <summary>
/// Streams new log lines of all nodes. Each connection polls the log separately, so nothing is polled
/// while no client is connected.
/// </summary>
internal sealed class LogStreamRoute(NodeAccess node, EventStreams streams, TimeProvider time)
{
    private const string View = "logs";
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly string[] Get = [HttpMethods.Get];

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard) =>
        routes.MapMethods(ApiPath.Root + "logs/stream", Get, guard.Protect(HandleAsync));

    private async Task HandleAsync(HttpContext context)
    {
        var query = ViewResponses.QueryOf(context).With("limit", "1");
        var response = await node.Views.ReadAsync(View, query, context.RequestAborted);
        if (response.Code is not null)
        {
            await ViewResponses.RejectAsync(context, response);
            return;
        }

        var begin = response.Read<LogLineList>().Position;
        query = query.With("limit", $"{ViewPage.LimitMax}");
        await streams.ServeAsync(context, (events, ct) => FollowAsync(query, begin, events, ct));
    }

    private async Task FollowAsync(
        ViewQuery query,
        string position,
        ChannelWriter<ServerEvent> events,
        CancellationToken ct
    )
    {
        while (true)
        {
            await Task.Delay(PollInterval, time, ct);
            var response = await node.Views.ReadAsync(View, query.With("since", position), ct);
            if (response.Code is not null)
            {
                continue;
            }

            var log = response.Read<LogLineList>();
            foreach (var line in log.Lines)
            {
                await events.WriteAsync(ServerEvent.Of(null, line), ct);
            }

            position = Join(position, log.Position);
        }
    }

    /// <summary>
    /// Merges two lists that contain a log position for each node. A node that is missing from the
    /// new list keeps its previous position.
    /// </summary>
    private static string Join(string before, string now)
    {
        var told = now.Split(',').Select(NodeOf).ToHashSet(StringComparer.Ordinal);
        return string.Join(
            ',',
            before.Split(',').Where(at => !told.Contains(NodeOf(at))).Append(now)
        );
    }

    private static string NodeOf(string at) => at.Split(':')[0];
}
