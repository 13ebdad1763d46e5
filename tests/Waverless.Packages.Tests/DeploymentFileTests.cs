using System.Text.RegularExpressions;
using Waverless.Cli.Tutorial;

namespace Waverless.Packages;

/// <summary>Lets the programs that read the files in <c>deploy</c> check them.</summary>
public sealed partial class DeploymentFileTests(Feed feed)
{
    /// <summary>Omits the commands that wait for pods, because the server has no nodes.</summary>
    [DeepRunFact]
    public async Task Kubernetes_accepts_the_manifests_and_the_commands_of_their_page()
    {
        var page = await File.ReadAllTextAsync(
            Path.Combine(Feed.Repository, "deploy", "kubernetes", "README.md")
        );
        var lines = TutorialBlock
            .Read(page)
            .Single()
            .Text.Split('\n')
            .Where(line => !line.StartsWith("kubectl rollout", StringComparison.Ordinal))
            .Concat(Change().Matches(page).Select(command => command.Value))
            .Append("kubectl apply -f deploy/kubernetes/network-policy.yaml");

        var output = await RunAsync(
            ["etcd", "kube-apiserver", "kubectl"],
            "tests/Waverless.Packages.Tests/check-manifests.sh \"$0\"",
            string.Join('\n', lines)
        );

        Assert.All(
            [
                "secret/shop created",
                "deployment.apps/shop created",
                "poddisruptionbudget.policy/shop created",
                "deployment.apps/shop image updated",
                "deployment.apps/shop scaled",
            ],
            line => Assert.Contains(line, output, StringComparison.Ordinal)
        );
    }

    [DeepRunFact]
    public async Task Docker_compose_accepts_the_compose_file()
    {
        var output = await RunAsync(
            ["docker-compose"],
            "API_KEY=key DB_PASSWORD=word docker-compose -f deploy/container/compose.yaml config"
        );
        Assert.Contains(
            "Host=db;Username=postgres;Password=word",
            output,
            StringComparison.Ordinal
        );
    }

    [FullRunFact]
    public async Task Prometheus_accepts_its_configuration()
    {
        var folder = Directory.CreateDirectory(Path.Combine(feed.Folder, "prometheus")).FullName;
        await RunAsync(
            ["promtool"],
            $"cp deploy/container/prometheus.yml deploy/monitoring/waverless.rules.yml {folder}; "
                + $"echo key >{folder}/waverless.key; promtool check config {folder}/prometheus.yml"
        );
    }

    [FullRunFact]
    public Task The_image_and_the_playbook_install_libmsquic_only_with_a_valid_signature() =>
        RunAsync(
            ["apt-get", "dpkg-deb", "gpg", "gpg-agent"],
            "tests/Waverless.Packages.Tests/check-msquic.sh"
        );

    private async Task<string> RunAsync(
        string[] programs,
        string command,
        params string[] arguments
    )
    {
        var folders = Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator);
        Assert.SkipUnless(
            programs.All(program => folders.Any(path => File.Exists(Path.Combine(path, program)))),
            $"The test needs {string.Join(" and ", programs)} in PATH."
        );
        return await feed.Commands.RunAsync(
            Feed.Repository,
            ["bash", "-ec", command, .. arguments]
        );
    }

    [GeneratedRegex("kubectl (set|scale) [^`]+")]
    private static partial Regex Change();
}
