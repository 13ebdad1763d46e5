using System.Net;
using System.Net.Sockets;

namespace ClusterSample;

/// <summary>
/// Sends each request to one of the running nodes. If that node is down or cannot answer now, the
/// request is repeated at another one.
/// </summary>
internal sealed class LoadBalancer(LocalCluster cluster)
    : DelegatingHandler(new SocketsHttpHandler())
{
    private const int RoundsMax = 300;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var path = request.RequestUri!.PathAndQuery;
        for (var round = 1; ; round++)
        {
            foreach (var node in cluster.Nodes.Values.Shuffle())
            {
                request.RequestUri = new Uri(node.Http.BaseAddress!, path);
                try
                {
                    var answer = await base.SendAsync(request, cancellationToken);
                    if (!IsTemporary(answer.StatusCode) || round == RoundsMax)
                    {
                        return answer;
                    }

                    answer.Dispose();
                }
                catch (Exception lost)
                    when (lost is HttpRequestException or SocketException && round < RoundsMax)
                {
                    // The process has ended. Another node answers.
                }
            }

            await Task.Delay(Pause, cancellationToken);
        }
    }

    private static bool IsTemporary(HttpStatusCode status) =>
        status
            is HttpStatusCode.Conflict // The first attempt of the same order is still running.
                or HttpStatusCode.TooManyRequests
                or HttpStatusCode.BadGateway
                or HttpStatusCode.ServiceUnavailable
                or HttpStatusCode.GatewayTimeout;
}
