using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.AspNetCore.Hosts;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management;

/// <summary>What the management API shows of secrets and erased data.</summary>
public sealed class SensitiveDataTests
{
    private const string Api = "/_waverless/api/v1/";
    private const string Secret = "correct horse";

    private sealed record SignIn(string User, [property: Sensitive] string Password);

    private sealed record Session(string User, [Sensitive] string Token);

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task Sensitive_fields_are_not_in_the_history()
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                    "auth/in",
                    (SignIn request, FunctionContext context) =>
                    {
                        context.Log(LogLevel.Information, $"tried {request.Password}");
                        return request.User == "ann"
                            ? new Session(request.User, "t0ken")
                            : throw new InvalidOperationException($"not {request.Password}");
                    },
                    f => f.Post()
                )
                .AddFunction("auth/reset", ([Sensitive] string code) => code.Length, f => f.Get())
        );
        using var signedIn = await PostAsync(node, "ann");
        using var refused = await PostAsync(node, "bob");
        await node.Client.GetStringAsync($"/auth/reset?code={Uri.EscapeDataString(Secret)}");

        Assert.Contains(
            "t0ken",
            await signedIn.Content.ReadAsStringAsync(),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(
            Secret,
            await refused.Content.ReadAsStringAsync(),
            StringComparison.Ordinal
        );
        foreach (var text in new[] { Secret, Uri.EscapeDataString(Secret), "t0ken" })
        {
            using var found = await node.Client.GetAsync(
                $"{Api}invocations?text={Uri.EscapeDataString(text)}"
            );
            Assert.Equal(0, (await found.JsonAsync()).GetProperty("invocations").GetArrayLength());
        }

        using var listed = await node.Client.GetAsync(
            $"{Api}invocations?function=auth/in&text=ann"
        );
        var id = (await listed.JsonAsync())
            .GetProperty("invocations")[0]
            .GetProperty("id")
            .GetString();
        using var one = await node.Client.GetAsync($"{Api}invocations/{id}");
        var entry = await one.JsonAsync();
        Assert.Equal(
            """{"user":"ann","password":"***"}""",
            entry.GetProperty("input").GetProperty("text").GetString()
        );
        Assert.Equal(
            """{"user":"ann","token":"***"}""",
            entry.GetProperty("output").GetProperty("text").GetString()
        );
        Assert.Equal("tried ***", entry.GetProperty("logs")[0].GetProperty("text").GetString());
        using var replay = await node.Client.PostAsync($"{Api}invocations/{id}/replay", null);
        Assert.Equal(409, (int)replay.StatusCode);
    }

    [Fact]
    public async Task Past_values_of_an_erased_key_cannot_be_read()
    {
        await using var node = await WebNode.StartAsync(w => w.AddFunction("app/f", () => { }));
        var store = node.Services.GetRequiredKeyedService<IKvStore>("app");
        await store.CommitAsync(
            new KvBatch().Set("user_1", "first"u8).Set("user_2", "kept"u8).Set("user_3", "third"u8)
        );
        await store.SetTextAsync("user_1", "second");
        var revision = (await store.GetAsync("user_2"))!.Value.Number;
        Assert.Equal(
            "first",
            await node.Client.GetStringAsync($"{Api}kv/app/value?key=user_1&asOf={revision}")
        );

        using var erased = await node.Client.DeleteAsync($"{Api}kv/app/value?key=user_1&past=true");

        Assert.True(erased.IsSuccessStatusCode);
        using var past = await node.Client.GetAsync(
            $"{Api}kv/app/value?key=user_1&asOf={revision}"
        );
        await past.ProblemAsync(410, "past_not_kept");
        await store.DeleteAsync("user_2");
        Assert.Equal(
            "kept",
            await node.Client.GetStringAsync($"{Api}kv/app/value?key=user_2&asOf={revision}")
        );
        using var history = await node.Client.GetAsync($"{Api}kv/app/history?key=user_1");
        Assert.Equal(
            ["delete", "set", "set"],
            (await history.JsonAsync())
                .GetProperty("changes")
                .EnumerateArray()
                .Select(static change => change.GetProperty("op").GetString())
        );
    }

    private static Task<HttpResponseMessage> PostAsync(WebNode node, string user) =>
        node.Client.PostAsync(
            "/auth/in",
            new StringContent(
                $$"""{"user":"{{user}}","password":"{{Secret}}"}""",
                System.Text.Encoding.UTF8,
                "application/json"
            )
        );
}
