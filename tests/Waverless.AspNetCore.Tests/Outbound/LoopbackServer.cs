using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Waverless.AspNetCore.Outbound;

/// <summary>A server for outbound requests, whose behavior depends on the path.</summary>
internal sealed class LoopbackServer : IAsyncDisposable
{
    private readonly TaskCompletionSource _released = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private WebApplication _app = null!;
    private int _held;

    public string Url => _app.Urls.Single();

    public string Host => new Uri(Url).Authority;

    /// <summary>Headers of all requests, and the id of each connection as <c>:connection</c>.</summary>
    public ConcurrentQueue<Dictionary<string, string>> Requests { get; } = [];

    /// <summary>Number of requests that wait for <see cref="Release"/>.</summary>
    public int Held => Volatile.Read(ref _held);

    public static async Task<LoopbackServer> StartAsync(Action<ListenOptions>? listen = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel =>
        {
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Listen(IPAddress.Loopback, 0, at => listen?.Invoke(at));
        });
        var server = new LoopbackServer { _app = builder.Build() };
        server._app.Run(server.RespondAsync);
        await server._app.StartAsync();
        return server;
    }

    public string Redirect(int status, string to) =>
        $"{Url}/{status}?to={Uri.EscapeDataString(to)}";

    public void Release() => _released.TrySetResult();

    public ValueTask DisposeAsync()
    {
        Release();
        return _app.DisposeAsync();
    }

    private async Task RespondAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        var headers = request.Headers.ToDictionary(
            h => h.Key.ToLowerInvariant(),
            h => $"{h.Value}"
        );
        headers[":connection"] = context.Connection.Id;
        Requests.Enqueue(headers);
        var path = request.Path.Value![1..];
        if (path is "partial" or "broken")
        {
            await response.WriteAsync("first ");
        }

        if (path is "held" or "partial" or "broken")
        {
            Interlocked.Increment(ref _held);
            await _released
                .Task.WaitAsync(context.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Decrement(ref _held);
        }
        else if (int.TryParse(path, out var status))
        {
            response.StatusCode = status;
            response.Headers.Location = request.Query["to"].FirstOrDefault() ?? path;
        }
        else
        {
            response.Headers.SetCookie = new(["a=1", path == "large" ? new('x', 65 << 10) : "b=2"]);
        }

        try
        {
            using var body = new StreamReader(request.Body);
            var text = path == "broken" ? throw new IOException() : await body.ReadToEndAsync();
            await response.WriteAsync(request.Method + text);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            context.Abort();
        }
    }
}
