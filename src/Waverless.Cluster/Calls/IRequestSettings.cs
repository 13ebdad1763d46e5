namespace Waverless.Cluster.Calls;

/// <summary>The settings by which a node's .NET functions read HTTP requests and write responses.</summary>
internal interface IRequestSettings
{
    /// <summary>The settings that differ from the defaults. Empty if there are none.</summary>
    string Summary { get; }

    /// <summary>Compares the settings with those of a node that has forwarded a request.</summary>
    void Compare(string sender);
}
