using System.IO.Compression;
using Waverless.Cli.Hosts;

namespace Waverless.Cli;

public sealed class ValidateCommandTests : IDisposable
{
    private const string Manifest = "fns: {f: {rpc: }}";
    private const string Nodes =
        "nodes: {1: {addr: '127.0.0.1:2500', spec: [meta, master, worker]}}";

    private readonly string _folder = Directory
        .CreateTempSubdirectory("waverless-validate-")
        .FullName;

    private ToolSession Tool => new() { Folder = _folder };

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("addr: 'localhost:2501'", 1)]
    [InlineData("addr: '10.0.0.2:2500', http: 'http://127.0.0.1:2501'", 1)]
    [InlineData("addr: '10.0.0.2:2501'", 0)]
    public async Task A_default_HTTP_port_that_another_node_uses_causes_a_warning(
        string second,
        int warnings
    )
    {
        Write(
            "cluster.yaml",
            $$"""
            nodes:
              1: {addr: '127.0.0.1:2500', spec: [meta, master]}
              2: { {{second}}, spec: [worker]}
            """
        );

        var result = await Tool.RunAsync("validate", "cluster.yaml", "--json");

        var file = result.Ends(ExitCode.Ok).Json.GetProperty("valid")[0];
        Assert.Equal(warnings, file.GetProperty("warnings").GetArrayLength());
    }

    [Fact]
    public async Task Manifests_packages_and_cluster_files_are_recognized()
    {
        Write("apps/shop/app.yaml", Manifest);
        Write("nodes/app.yaml", "nodes: {f: {rpc: }}");
        Write("prod.yml", Nodes);
        await ZipFile.CreateFromDirectoryAsync(
            Path.Combine(_folder, "apps/shop"),
            Path.Combine(_folder, "blog.zip"),
            TestContext.Current.CancellationToken
        );

        var result = await Tool.RunAsync(
            "validate",
            "apps/shop/app.yaml",
            "apps",
            "blog.zip",
            "nodes/app.yaml",
            "prod.yml",
            "--json"
        );

        var valid = result.Ends(ExitCode.Ok).Json.GetProperty("valid").EnumerateArray();
        Assert.Equal(
            ["shop", "shop", "blog", "nodes", null],
            valid.Select(one => one.GetProperty("app").GetString())
        );
        var named = await Tool.RunAsync("validate", "apps/shop", "--name", "store");
        Assert.Equal("apps/shop: the app 'store' is valid.", named.Ends(ExitCode.Ok).Out.Trim());
    }

    [Theory]
    [InlineData("fns: {f: {rcp: }}", "did you mean 'rpc'?")]
    [InlineData("fns: {f: {limits: {timeout: '24:00:00'}}}", "ambiguous: .NET reads it as 24d")]
    [InlineData("fns: {f: {limits: {timeout: 30}}}", "a duration such as")]
    [InlineData("nodes: {1: {adr: x}}", "did you mean 'addr'?")]
    [InlineData("nodes: {1: {addr: '127.0.0.1:1', spec: [master]}}", "no node is a worker")]
    [InlineData("nodes: [", "two.yaml")]
    [InlineData("", "The file is empty")]
    public async Task The_errors_of_all_files_are_printed(string content, string expected)
    {
        Write("one.yaml", "fns: {f: {kv: }}");
        Write("two.yaml", content);

        var result = (await Tool.RunAsync("validate", "one.yaml", "two.yaml")).Ends(
            ExitCode.Failed
        );

        Assert.Contains("did you mean 'kvs'?", result.Error, StringComparison.Ordinal);
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Missing_files_and_scripts_are_refused()
    {
        Write("rules/app.js", "");
        (await Tool.RunAsync("validate", "rules")).Ends(ExitCode.Usage);
        (await Tool.RunAsync("validate", "missing.yaml")).Ends(ExitCode.NotFound);
    }

    [Fact]
    public void Every_duration_option_accepts_the_same_forms()
    {
        var options = CommandTreeTests
            .All()
            .SelectMany(command => command.Options, (command, option) => (command, option))
            .Where(one => one.option.ValueType == typeof(TimeSpan?))
            .ToList();
        Assert.NotEmpty(options);
        foreach (var (command, option) in options)
        {
            string[] line = [.. CommandTree.PathOf(command).Split(' ')[1..], option.Name];
            Assert.All(
                ["90s", "1.5m", "00:01:30"],
                text =>
                    Assert.Equal(
                        TimeSpan.FromSeconds(90),
                        CommandTree.Root.Parse([.. line, text]).GetValue<TimeSpan?>(option.Name)
                    )
            );
            Assert.Contains(
                CommandTree.Root.Parse([.. line, "24:00:00"]).Errors,
                error => error.Message.Contains("ambiguous", StringComparison.Ordinal)
            );
        }
    }

    private void Write(string name, string content)
    {
        var file = new FileInfo(Path.Combine(_folder, name));
        file.Directory!.Create();
        File.WriteAllText(file.FullName, content);
    }
}
