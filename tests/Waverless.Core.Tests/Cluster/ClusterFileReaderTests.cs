using System.Text;
using Waverless.Apps;
using Waverless.Cluster.Files;

namespace Waverless.Cluster;

public sealed class ClusterFileReaderTests
{
    [Fact]
    public void A_cluster_file_in_the_original_format_is_read()
    {
        var file = Read(
            """
            # The seed's "Cluster Config Format", as intended.
            nodes:
              1:
                addr: 127.0.0.1:2500
                domain:          # optional
                spec: [meta, master]
              2:
                addr: 127.0.0.1:2505
                domain:          # optional
                spec: [meta, worker]
            loki:
              addr:              # optional, for cluster deployment
            """
        );
        Assert.Equal(
            ["1@127.0.0.1:2500", "2@127.0.0.1:2505"],
            file.Nodes.Select(n => $"{n.Address}")
        );
        Assert.Equal(NodeRoles.Meta | NodeRoles.Master, file.Nodes[0].Roles);
        Assert.Equal(NodeRoles.Meta | NodeRoles.Worker, file.Nodes[1].Roles);
        Assert.All(file.Nodes, node => Assert.Null(node.Domain));
        Assert.Null(file.LokiAddress);
    }

    [Fact]
    public void All_settings_of_a_node_are_read()
    {
        var file = Read(
            """
            nodes:
              7: {addr: "[::1]:2500", spec: [worker], weight: 2.5, tags: [ssd, gpu], http: "http://x:80"}
              3: {addr: "db-3:2500", spec: [master], domain: "https://db.example/x"}
            loki: {addr: "logs:3100"}
            """
        );
        Assert.Equal([3u, 7u], file.Nodes.Select(node => node.Id.Value));
        Assert.Equal("https://db.example/x", file.Nodes[0].Domain);
        Assert.Equal("::1", file.Nodes[1].Address.Host);
        Assert.Equal(2.5, file.Nodes[1].Weight);
        Assert.Equal(["ssd", "gpu"], file.Nodes[1].Tags);
        Assert.Equal("http://x:80", file.Nodes[1].HttpAddress);
        Assert.Equal("logs:3100", file.LokiAddress);
    }

    [Theory]
    [InlineData("nodes: {0: {addr: 'a:1', spec: [worker]}}", "a whole number from 1")]
    [InlineData("nodes: {x: {addr: 'a:1', spec: [worker]}}", "a whole number from 1")]
    [InlineData("nodes: {1: {spec: [worker]}}", "host:port")]
    [InlineData("nodes: {1: {addr: a, spec: [worker]}}", "host:port")]
    [InlineData("nodes: {1: {addr: 'a:0', spec: [worker]}}", "host:port")]
    [InlineData("nodes: {1: {addr: 'a:70000', spec: [worker]}}", "host:port")]
    [InlineData("nodes: {1: {addr: 'a:1'}}", "a list of meta, master and worker")]
    [InlineData("nodes: {1: {addr: 'a:1', spec: [boss]}}", "a list of meta, master and worker")]
    [InlineData("nodes: {1: {addr: 'a:1', spec: [meta]}}", "master, worker or both")]
    [InlineData("nodes: {1: {addr: 'a:1', spec: [master]}}", "a 'spec' with the worker role")]
    [InlineData("nodes: {1: {addr: 'a:1', spec: [worker]}}", "a 'spec' with the master role")]
    [InlineData("nodes: {1: {adr: 'a:1', spec: [worker]}}", "did you mean 'addr'?")]
    [InlineData("nodes: {1: {addr: 'a:1', spec: [worker], domain: x}}", "http://")]
    [InlineData("nodes: {1: {addr: 'a:1', spec: [worker], weight: -1}}", "a number above 0")]
    [InlineData("nodes: {1: {addr: 'a:1', spec: [worker], tags: x}}", "a list of tags")]
    [InlineData(
        "nodes: {2: {addr: 'a:1', spec: [master]}, 02: {addr: 'b:1', spec: [worker]}}",
        "same id"
    )]
    [InlineData(
        "nodes: {2: {addr: 'a:1', spec: [master]}, '2': {addr: 'b:1', spec: [worker]}}",
        "already used"
    )]
    [InlineData("nodes: {2: {addr: 'a:1', 'addr': 'b:1', spec: [master, worker]}}", "already used")]
    [InlineData("nodes: []", "a mapping of ids to nodes")]
    [InlineData("node: {}", "did you mean 'nodes'?")]
    [InlineData(
        "nodes: {1: {addr: 'a:1', spec: [worker, master]}, 2: {addr: 'a:1', spec: [worker]}}",
        "a different one for each"
    )]
    public void An_error_is_reported_with_its_position_and_the_expected_value(
        string yaml,
        string expected
    )
    {
        var failure = Assert.Throws<ManifestException>(() => Read(yaml));
        Assert.Contains("cluster.yaml(1,", failure.Message, StringComparison.Ordinal);
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    public static TheoryData<string, string> Unusable =>
        new()
        {
            { "addr: 'http://127.0.0.1:2600'", "cannot connect" },
            { "addr: 'user@db:2600'", "cannot connect" },
            { "addr: 'db/shop:2600'", "cannot connect" },
            { "addr: 'my db:2600'", "cannot connect" },
            { "addr: 'db:2500:2600'", "cannot connect" },
            { "addr: '*:2600'", "cannot connect" },
            { "addr: '[]:2600'", "cannot connect" },
            { "addr: '10.0.0.256:2600'", "cannot connect" },
            { "addr: '0.0.0.0:2600'", "cannot connect" },
            { "addr: '[::]:2600'", "cannot connect" },
            { "addr: '224.0.0.1:2600'", "cannot connect" },
            { "addr: '255.255.255.255:2600'", "cannot connect" },
            { "addr: 'LocalHost:2500'", "the same 'addr'" },
            { "addr: '127.1:2500'", "the same 'addr'" },
            { "addr: '[::ffff:127.0.0.1]:2500'", "the same 'addr'" },
            { "addr: 'db:2600', http: 'http://localhost:2500'", "is the 'addr' of node 1" },
            { $"addr: 'db:2600', tags: [{new string('x', 256)}]", "at most 32 tags" },
            {
                $"addr: 'db:2600', tags: [{string.Join(',', Enumerable.Range(0, 33))}]",
                "at most 32 tags"
            },
        };

    [Theory]
    [MemberData(nameof(Unusable))]
    public void A_start_warns_of_an_unusable_entry_that_a_check_refuses(
        string keys,
        string expected
    )
    {
        var yaml = WithSecondNode(keys);

        var refusal = Assert.Throws<ManifestException>(() => Read(yaml));
        var warning = Assert.Single(Read(yaml, isForStart: true).Warnings);

        Assert.Contains(expected, warning, StringComparison.Ordinal);
        Assert.Contains(warning, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("shop_db_1:2500")]
    [InlineData("3f4e5a6b7c8d:2500")]
    [InlineData("node-0.shop.svc.cluster.local.:2500")]
    [InlineData("bücher.example:2500")]
    [InlineData("[fe80::1%2]:2500")]
    [InlineData("::1:2500")]
    [InlineData("127.0.0.1:2501")]
    public void A_name_or_IP_address_is_accepted(string address) =>
        Assert.Equal(2, Read(WithSecondNode($"addr: '{address}'")).Nodes.Length);

    [Fact]
    public void An_invalid_address_of_Loki_is_refused() =>
        Assert.Throws<ManifestException>(() =>
            Read(WithSecondNode("addr: 'db:2500'") + "\nloki: {addr: 'ftp://logs'}")
        );

    private static string WithSecondNode(string keys) =>
        $"nodes: {{1: {{addr: '127.0.0.1:2500', spec: [master]}}, 2: {{{keys}, spec: [worker]}}}}";

    private static ClusterFile Read(string yaml, bool isForStart = false) =>
        ClusterFileReader.Read(
            Encoding.UTF8.GetBytes(yaml),
            "cluster.yaml",
            isForStart: isForStart
        );
}
