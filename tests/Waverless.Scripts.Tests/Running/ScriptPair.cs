namespace Waverless.Scripts.Running;

/// <summary>Settings for a cluster of two workers with the tags <c>n1</c> and <c>n2</c>.</summary>
internal sealed class ScriptPair(string certificates)
{
    private readonly int[] _ports = FreePorts.Find(2);

    public Dictionary<string, string?> SettingsOf(int id)
    {
        Dictionary<string, string?> settings = new()
        {
            ["Waverless:NodeId"] = $"{id}",
            ["Waverless:Transport"] = "Tcp",
            ["Waverless:CertificateFolder"] = certificates,
            ["Waverless:Scripts:UsageInterval"] = "01:00:00",
            ["Waverless:Nodes:1:Spec:1"] = "master",
        };
        for (var node = 1; node <= 2; node++)
        {
            settings[$"Waverless:Nodes:{node}:Addr"] = $"127.0.0.1:{_ports[node - 1]}";
            settings[$"Waverless:Nodes:{node}:Spec:0"] = "worker";
            settings[$"Waverless:Nodes:{node}:Tags:0"] = $"n{node}";
        }

        return settings;
    }
}
