namespace Waverless.Apps;

/// <summary>The HTTP methods that a manifest can declare.</summary>
public enum HttpVerb
{
    /// <summary>GET (<c>http.get</c> in the manifest).</summary>
    Get,

    /// <summary>POST (<c>http.post</c> in the manifest).</summary>
    Post,

    /// <summary>PUT (<c>http.put</c> in the manifest).</summary>
    Put,

    /// <summary>DELETE (<c>http.delete</c> in the manifest).</summary>
    Delete,

    /// <summary>PATCH (<c>http.patch</c> in the manifest).</summary>
    Patch,
}
