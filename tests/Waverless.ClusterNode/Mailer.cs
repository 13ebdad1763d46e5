using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.ClusterNode;

/// <summary>Apps on different nodes that call one limited service for the same tenants.</summary>
internal static class Mailer
{
    private const int Apps = 8;
    private const int Mails = 50;

    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    public static void AddTo(IWaverlessBuilder waverless, Uri service)
    {
        waverless.AddLimit(
            "mail-api",
            limit =>
                limit
                    .Rate(20, TimeSpan.FromSeconds(1))
                    .Concurrency(4)
                    .PerKey(rate: 40, concurrency: 2, period: TimeSpan.FromSeconds(5))
        );
        foreach (var app in Enumerable.Range(0, Apps).Select(number => $"mail{number}"))
        {
            waverless
                .AddFunction($"{app}/fill", FillAsync, f => f.Post().Sends($"{app}/send"))
                .AddFunction(
                    $"{app}/send",
                    SendAsync,
                    f => f.OnMessage().Limit("mail-api").Reads("sent_{}").Writes("sent_{}")
                )
                .AddFunction($"{app}/list", Ledger.ListAsync, f => f.Post().Reads("sent_{}"));
        }

        async Task SendAsync(string id, FunctionContext context)
        {
            await Http.GetStringAsync(new Uri(service, id[..1]));
            await context.SetTextAsync(
                $"sent_{id}",
                await context.GetTextAsync($"sent_{id}") + "x"
            );
        }
    }

    private static async Task FillAsync(FunctionContext context)
    {
        for (var number = 0; number < Mails; number++)
        {
            var tenant = $"{"abc"[number % 3]}";
            await context.EnqueueTextAsync(
                "send",
                $"{tenant}{number}",
                new MessageOptions { FairnessKey = tenant }
            );
        }
    }
}
