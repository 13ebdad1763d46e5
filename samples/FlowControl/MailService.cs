using System.Diagnostics;

namespace FlowControl;

/// <summary>An outside service on the loopback interface that refuses requests above its rate.</summary>
internal sealed class MailService(WebApplication app) : IAsyncDisposable
{
    public const int PerSecond = 10;

    private readonly Lock _lock = new();
    private readonly Queue<long> _lastSecond = new();

    public HttpClient Client { get; } = new();

    public int Accepted { get; private set; }

    public int Refused { get; private set; }

    public static async Task<MailService> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        var app = builder.Build();
        var service = new MailService(app);
        app.MapPost("/send", service.Send);
        await app.StartAsync();
        service.Client.BaseAddress = new Uri(app.Urls.First());
        return service;
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await app.DisposeAsync();
    }

    private IResult Send(HttpResponse response)
    {
        lock (_lock)
        {
            while (
                _lastSecond.TryPeek(out var time)
                && Stopwatch.GetElapsedTime(time).TotalSeconds >= 1
            )
            {
                _lastSecond.Dequeue();
            }

            if (_lastSecond.Count == PerSecond)
            {
                Refused++;
                response.Headers.RetryAfter = "1";
                return Results.StatusCode(StatusCodes.Status429TooManyRequests);
            }

            _lastSecond.Enqueue(Stopwatch.GetTimestamp());
            Accepted++;
            return Results.Ok();
        }
    }
}
