using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Checks the writer of each commit before the commit's events are added.</summary>
internal interface ICommitAdmission : IPlugin
{
    /// <summary>Returns the rejection of the commit. Null admits the commit.</summary>
    CommitResult? Refuse(CatalogSnapshot catalog, string app, in CommitOrigin origin);
}

/// <summary>Calls each <see cref="ICommitAdmission"/> of a node.</summary>
internal static class CommitAdmissions
{
    /// <summary>Returns the first rejection, or null.</summary>
    public static CommitResult? Refuse(CatalogSnapshot catalog, string app, in CommitOrigin origin)
    {
        foreach (var admission in catalog.Plugins.Of<ICommitAdmission>())
        {
            if (admission.Refuse(catalog, app, origin) is { } refusal)
            {
                return refusal;
            }
        }

        return null;
    }
}
