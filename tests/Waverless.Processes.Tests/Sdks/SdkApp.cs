using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.Processes.ControlGroups;
using Waverless.Processes.Diagnostics;
using Waverless.Processes.Instances;
using Waverless.Processes.Packages;
using Waverless.Processes.Starting;
using Waverless.Processes.Support;

namespace Waverless.Processes.Sdks;

/// <summary>The test functions in one language, on a node that the tests share.</summary>
/// <param name="tool">Program that must be installed.</param>
public abstract class SdkApp(string tool) : IAsyncLifetime
{
    private const string Manifest = """
        partition: 1
        fns:
          echo: {rpc: }
          words: {split: {size: 6B}}
          add: {gather: {from: words, grouped: true, combine: add, shares: 1, output: "sums_{}_{}"}}
          output: {messages: }
          fail: {rpc: }
          retry_later: {rpc: }
          bad_payload: {rpc: }
          spin: {rpc: }
          busy: {rpc: }
          call: {rpc: }
          request: {rpc: }
          get: {rpc: , kvs: {"item_{}": [get], "seen_item_{}": [get]}}
          scan: {rpc: , kvs: {"page_{}": [get]}}
          set: {rpc: , messages: , kvs: {"item_{}": [set]}}
          condition: {rpc: , kvs: {"once_{}": [set, get]}}
          lock: {rpc: , kvs: {"count_{}": [set, get]}}
          enqueue: {rpc: , sends: [tested/set]}
          on_set: {condition: {kv_set: 0}, kvs: {"item_{}": [get], "seen_item_{}": [set]}}
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-sdk-").FullName;
    private AppPackage? _package;
    private ProcessNode? _node;

    /// <summary>The shared node. Skips the test if the language is not installed.</summary>
    internal ProcessNode Node
    {
        get
        {
            ProcessPackage.RequireProgram(tool);
            return _node!;
        }
    }

    public async ValueTask InitializeAsync()
    {
        if (ProcessPackage.HasProgram(tool))
        {
            _package = ProcessPackage.OfFiles(await BuildAsync(_folder), Manifest);
            _node = await ProcessNode.StartAsync(_package);
        }
    }

    /// <summary>
    /// Starts a process without a node. Skips the test if the language is not installed.
    /// </summary>
    internal async Task<ProcessInstance> StartAloneAsync()
    {
        ProcessPackage.RequireProgram(tool);
        var package = _package!;
        var variables = new Dictionary<string, string>
        {
            ["PATH"] = Environment.GetEnvironmentVariable("PATH")!,
            ["HOME"] = _folder,
        };

        // Tests run concurrently, and an AppFolder deletes the folders that it does not know.
        var root = Path.Combine(_folder, Path.GetRandomFileName());
        var folder = new AppFolder(root).Acquire(package);
        var command = ArtifactCommand.Of(package)!;
        var program = command.Find(folder, variables["PATH"])!;
        var plan = new StartPlan("tested", folder, program, command.Arguments, variables);
        var options = new ProcessOptions { StartTimeout = TimeSpan.FromMinutes(5) };
        var starter = new ProcessStarter(
            plan.App,
            new FrameProtocol(),
            package.Manifest,
            options,
            ControlGroupParent.Open(null),
            NullLogger.Instance,
            new ProcessMetrics(new PlainMeters(), TimeProvider.System)
        );
        return await starter.StartAsync(plan, TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (_node is not null)
        {
            await _node.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Builds the app and returns its files except the manifest.</summary>
    /// <param name="folder">Temporary folder for the build.</param>
    protected abstract Task<IEnumerable<KeyValuePair<string, ReadOnlyMemory<byte>>>> BuildAsync(
        string folder
    );

    /// <summary>Returns the path of a file in the repository.</summary>
    protected static string Source(string path) =>
        Path.Combine(ProcessPackage.RepositoryRoot, path);

    /// <summary>
    /// Returns all files in a folder of the repository, with new paths for the app.
    /// </summary>
    protected static IEnumerable<KeyValuePair<string, ReadOnlyMemory<byte>>> Files(
        string folder,
        string at,
        string pattern = "*"
    ) =>
        from file in Directory.EnumerateFiles(Source(folder), pattern, SearchOption.AllDirectories)
        select KeyValuePair.Create(
            $"{at}/{Path.GetRelativePath(Source(folder), file)}",
            (ReadOnlyMemory<byte>)File.ReadAllBytes(file)
        );
}
