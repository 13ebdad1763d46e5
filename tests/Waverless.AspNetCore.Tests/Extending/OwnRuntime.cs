using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Invocations;
using Waverless.Nodes;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Extending;

/// <summary>A runtime for <c>app.own</c> whose behavior is set by the test.</summary>
internal sealed class OwnRuntime : IFunctionRuntime, ILoadedApp
{
    public const string Manifest =
        "fns: {f: {http.post: {call: indirect}, rpc: , kvs: {k: [get, set]}}}";

    public static AppTraits Usual { get; } = new(InstanceKind.Owned, false, CommitMode.Atomic);

    public string Name { get; init; } = "own";

    public IReadOnlyCollection<string> ArtifactFiles { get; init; } = ["app.own"];

    public AppTraits Traits { get; init; } = Usual;

    public Func<AppVersion, Task> Load { get; set; } = _ => Task.CompletedTask;

    public Func<Task> Unload { get; init; } = () => Task.CompletedTask;

    public Func<Invocation, IInvocationHost, ValueTask<InvocationResult>> Run { get; set; } =
        (_, _) => new(Say("ok"));

    public static InvocationResult Say(string text) =>
        InvocationResult.Completed(Encoding.UTF8.GetBytes(text));

    public static byte[] Package(string manifest = Manifest) =>
        Zip.Of(("app.yaml", manifest), ("app.own", ""), ("files/a.txt", "text"));

    /// <summary>Uploads the app <c>app</c>. Returns the problem, or null if the app was deployed.</summary>
    public static async Task<string?> UploadAsync(HttpClient client, byte[] zip)
    {
        using var response = await client.PostAsync("/appmgmt/upload_app", Zip.Form(("app", zip)));
        return response.IsSuccessStatusCode
            ? null
            : JsonElement
                .Parse(await response.Content.ReadAsStringAsync())
                .GetProperty("detail")
                .GetString()!;
    }

    public static Task<InvocationResult> CallAsync(
        IServiceProvider node,
        string function = "f",
        Payload payload = default,
        TimeSpan? timeout = null
    ) =>
        node.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new($"app/{function}", payload) { Timeout = timeout })
            .AsTask();

    public static string HealthOf(IServiceProvider node) =>
        string.Join(' ', node.GetRequiredService<Node>().Health.Failing.Select(work => work.Text));

    public async Task<WebNode> ServeAsync(string manifest = Manifest)
    {
        var node = await WebNode.StartAsync(waverless => waverless.AddRuntime(this));
        Assert.Null(await UploadAsync(node.Client, Package(manifest)));
        return node;
    }

    public async ValueTask<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct)
    {
        await Load(version);
        return this;
    }

    public ValueTask<InvocationResult> InvokeAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    ) => Run(call, host);

    public ValueTask DrainAsync(CancellationToken ct) => default;

    public ValueTask DisposeAsync() => new(Unload());
}
