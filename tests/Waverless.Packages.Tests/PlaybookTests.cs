namespace Waverless.Packages;

/// <summary>Runs the playbooks of <c>deploy/ansible</c> on machines with systemd.</summary>
public sealed class PlaybookTests(Templates templates) : IClassFixture<Templates>
{
    [DeepRunFact]
    public async Task Hosts_are_installed_updated_without_a_failed_request_and_removed()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "Namespaces need root.");
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        Assert.SkipUnless(
            File.Exists("/usr/bin/ansible-playbook") && File.Exists("/usr/sbin/debootstrap"),
            "On Debian: apt-get install ansible-core debootstrap openssh-client iproute2"
        );
        var host = await templates.CreateAsync("waverless", "service", "--postgres");
        await RunAsync(host, "dotnet add package Microsoft.Extensions.Hosting.Systemd");
        await RunAsync(host, "sed -i 's/^var app/builder.Services.AddSystemd();\\n&/' Program.cs");
        await RunAsync(
            host,
            "dotnet publish -r linux-x64 --self-contained -p:AssemblyName=shop -o site"
        );
        await RunAsync(host, "tar czf first.tar.gz -C site .");
        await RunAsync(host, "touch site/changed && tar czf second.tar.gz -C site .");

        var machines = Directory.CreateTempSubdirectory("waverless-machines-").FullName;
        var output = await templates.Commands.RunAsync(
            host,
            Path.Combine(Feed.Repository, "tests/Waverless.Packages.Tests/check-playbook.sh"),
            machines,
            Path.Combine(host, "first.tar.gz"),
            Path.Combine(host, "second.tar.gz")
        );
        Directory.Delete(machines, recursive: true);

        Assert.Matches(@"\n\d\d+ requests succeeded, 0 failed\n", output);
        Assert.Contains("C3 is yours for 15 minutes", output, StringComparison.Ordinal);
    }

    private Task<string> RunAsync(string folder, string command) =>
        templates.Commands.RunAsync(folder, "bash", "-ec", command);
}
