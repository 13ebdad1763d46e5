using System.Net;

namespace Waverless.Scripts.JavaScript.Web;

/// <summary>A server on the loopback interface that returns the body of each request.</summary>
internal sealed class EchoServer : IAsyncDisposable
{
    private readonly HttpListener _listener = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;

    public EchoServer()
    {
        _listener.Prefixes.Add($"http://{Authority}/");
        _listener.Start();
        _serving = ServeAsync();
    }

    public string Authority { get; } = $"127.0.0.1:{FreePorts.Find()}";

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Abort();
        _stop.Dispose();
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            var context = await _listener.GetContextAsync().WaitAsync(_stop.Token);
            var (request, response) = (context.Request, context.Response);
            response.StatusCode = 201;
            response.KeepAlive = false;
            response.Headers["X-Seen"] = $"{request.HttpMethod} {request.ContentType}";
            switch (request.RawUrl)
            {
                case "/silent":
                    continue;
                case "/moved":
                    response.StatusCode = 307;
                    response.RedirectLocation = "/echo";
                    break;
                case "/gzip":
                    response.Headers["Content-Encoding"] = "gzip";
                    break;
            }

            await request.InputStream.CopyToAsync(response.OutputStream, _stop.Token);
            response.Close();
        }
    }
}
