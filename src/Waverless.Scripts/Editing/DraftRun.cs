using System.Buffers;
using System.Text;
using Waverless.Apps;
using Waverless.Apps.Reading;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.Scripts.Editing;

/// <summary>Runs a function of a version that is not deployed, as a dry run.</summary>
/// <remarks>The node's listeners are not notified, so a draft does not affect the app's statistics.</remarks>
internal sealed class DraftRun(Node node, AppVersion version, ILoadedApp loaded)
{
    private readonly CommitPreview _preview = new(version.App);

    public async Task<ScriptTrial> RunAsync(
        string name,
        string? json,
        TypedValue? source,
        string? partitionKey,
        CancellationToken ct
    )
    {
        var app = new DeployedApp(
            node.Deployer.Loader.Adapt(version),
            new LoadedCode(loaded),
            node.Deployer.Loader.FindManifest,
            node.Parts.Time,
            node.Catalog.Plugins
        );
        if (node.Catalog.Current.Apps.TryGetValue(version.App, out var active))
        {
            app.Partitions = active.Partitions;
        }

        if (!app.TryFind(FunctionSpelling.Of(name), out var function))
        {
            return new()
            {
                Status = InvocationStatus.NotFound,
                Error =
                    $"The script has no function '{YamlScalar.Shorten(name)}'; expected one of: "
                    + $"{string.Join(", ", app.Functions.Keys)}.",
            };
        }

        var input = Encoding.UTF8.GetBytes(json ?? "");
        if (source is { } typed)
        {
            input = new ScriptPeer(function).Write(input, typed.Value, typed.Type).ToArray();
        }

        var bytesMax = function.Manifest.Limits.Body;
        if (input.Length > bytesMax)
        {
            return new()
            {
                Status = InvocationStatus.TooLarge,
                Error = $"The input has {input.Length} bytes; expected at most {bytesMax}.",
            };
        }

        if (app.Manifest.Tenancy is not null)
        {
            var tenant = TenantRule.Select(
                function,
                node.Parts.Contexts.TenantContext,
                partitionKey
            );
            if (tenant.Error is { } error)
            {
                return new()
                {
                    Status = InvocationStatus.PermissionDenied,
                    Error = TenantRule.Describe(function, error),
                };
            }

            partitionKey = tenant.Key;
        }

        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(ct, node.Stopping);
        var call = CreateCall(function, input, partitionKey);
        var host = node.Execution.Hosts.Create(
            function,
            new(call, null, null, cancellation.Token),
            activity: null,
            isCold: false
        );
        using var run = host.Run;
        var outcome = await host.FinishAsync(await host.InvokeAsync());
        host.Close();
        ct.ThrowIfCancellationRequested();
        return Describe(run, outcome.Result);
    }

    private Invocation CreateCall(DeployedFunction function, byte[] input, string? key) =>
        new()
        {
            Id = node.Execution.Ids.Next(),
            Address = function.Address,
            App = function.App,
            Function = function.Manifest,
            FunctionIndex = function.Index,
            Home = AttemptFactory.HomeOf(function, key),
            PartitionKey = key is null ? null : PartitionKeyText.Normalize(key),
            Trigger = TriggerKind.Rpc,
            Payload = input.Length == 0 ? Payload.None : Payload.From(input, "application/json"),
            Replay = new(default, _preview) { Draft = node.Catalog.Current.With(function.App) },
            Deadline = Deadline.After(node.Parts.Time, function.Manifest.Limits.Timeout),
            StartTimestamp = node.Parts.Time.GetTimestamp(),
        };

    private ScriptTrial Describe(InvocationRun run, InvocationResult result) =>
        new()
        {
            Status = result.Status,
            IsTyped = loaded.Traits.Script is { IsTyped: true },
            Output = result.Body.IsEmpty ? null : Encoding.UTF8.GetString(Mask(result.Body).Span),
            Error = result.Error,
            StackTrace = result.StackTrace,
            Duration = TimeSpan.FromMicroseconds(run.MicrosSinceBegin),
            Logs =
            [
                .. (run.UsedLog?.Lines ?? []).Select(line => new ScriptLogLine(
                    TimeSpan.FromMicroseconds(line.AfterMicros),
                    line.Level,
                    line.Text
                )),
            ],
            Writes =
            [
                .. _preview.Writes.Select(write => new ScriptWrite(
                    Encoding.UTF8.GetString(
                        Mask(TenantKeys.Local(write.Key.Utf8, run.Call.Tenant)).Span
                    ),
                    Mask(write.Value),
                    IsDelete: write.Value is null
                )),
            ],
            Messages =
            [
                .. _preview.Messages.Select(message => new ScriptMessage(
                    message.Resolve(version.App).ToString(),
                    Mask(message.Payload),
                    message.Options.Delay
                )),
            ],
        };

    private ReadOnlyMemory<byte> Mask(ReadOnlyMemory<byte> bytes) =>
        loaded.Traits.Secrets?.Apply(new ReadOnlySequence<byte>(bytes)) ?? bytes;
}
