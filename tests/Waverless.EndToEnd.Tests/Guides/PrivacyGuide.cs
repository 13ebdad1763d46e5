using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Guides;

/// <summary>The code of docs/guides/privacy.md.</summary>
public sealed class PrivacyGuide
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Keys_and_entities_are_erased_with_their_history()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("hotel");
        var id = Guid.NewGuid();
        var booking = new Booking(id, "2", DateTimeOffset.UnixEpoch, "Ann Example");
        await store.SaveAsync(booking);
        await store.SaveAsync(booking with { Room = "3" });
        await store.SetTextAsync("user_ann", "Ann Example");
        await store.SetTextAsync("user_bob", "Bob Example");
        Assert.Contains("Ann Example", await PastAsync(store), StringComparison.Ordinal);

        await store.EraseAsync("user_ann");

        await store.EraseAsync(Booking.KeyOf(id));

        Assert.Null(await store.GetTextAsync("user_ann"));
        Assert.Null(await store.GetAsync(Booking.KeyOf(id)));
        var past = await PastAsync(store);
        Assert.DoesNotContain("Ann Example", past, StringComparison.Ordinal);
        Assert.Contains("Bob Example", past, StringComparison.Ordinal);
        Assert.Contains("set user_ann", past, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sensitive_fields_do_not_reach_the_log()
    {
        using var log = new Lines();
        await using var host = await GuideHost.BuildAsync(builder =>
        {
            builder.Logging.AddProvider(log);
            builder.Services.AddWaverless(waverless => waverless.UseMemory().AddAuthFunctions());
        });
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();
        var request = Payload.From(
            JsonSerializer.SerializeToUtf8Bytes(
                new SignIn("ann", "correct horse"),
                AuthJson.Default.SignIn
            ),
            "application/json"
        );

        var result = await invoker.InvokeAsync(new InvocationRequest("auth/sign_in", request));

        Assert.True(result.IsCompleted);
        Assert.Contains(
            log.All,
            static line => line.Contains("ann tried ***", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(
            log.All,
            static line => line.Contains("correct", StringComparison.Ordinal)
        );
    }

    private sealed class Lines : TextLog
    {
        public ConcurrentQueue<string> All { get; } = new();

        protected override void Hear(LogLevel level, int id, string text, Exception? exception) =>
            All.Enqueue($"{text} {exception}");
    }

    /// <summary>Returns all changes of the app, with the values that the log still contains.</summary>
    private static async Task<string> PastAsync(IKvStore store)
    {
        await store.SetTextAsync("end", "");
        var lines = new List<string>();
        await foreach (var change in store.WatchAsync(ct: Ct))
        {
            var value = change.Value is { } kept ? Encoding.UTF8.GetString(kept.Span) : "";
            lines.Add(
                $"{(change.Kind == KvChangeKind.Set ? "set" : "delete")} {change.Key} {value}"
            );
            if (change.Key == "end")
            {
                break;
            }
        }

        await store.DeleteAsync("end");
        return string.Join('\n', lines);
    }
}

public sealed record SignIn(string User, [Sensitive] string Password);

[Functions("auth", Json = typeof(AuthJson))]
public static class AuthFunctions
{
    [HttpTrigger("sign-in", HttpVerb.Post)]
    public static string SignIn(SignIn request, FunctionContext context)
    {
        context.Log(LogLevel.Information, $"{request.User} tried {request.Password}");
        return request.User;
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(SignIn))]
internal sealed partial class AuthJson : JsonSerializerContext;
