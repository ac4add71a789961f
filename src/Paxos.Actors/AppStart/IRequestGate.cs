namespace Paxos.Actors.AppStart;

/// <summary>Keeps requests away from a web app whose server listens before the app has started.</summary>
/// <remarks>Paxos.AspNetCore implements it for Paxos.Hosting, which must run without ASP.NET Core. Neither references the other.</remarks>
internal interface IRequestGate
{
    /// <summary>The assembly-qualified name of the implementation.</summary>
    const string Implementation = "Paxos.AspNetCore.RequestGate, Paxos.AspNetCore";

    /// <summary>The gate must be the app's first service of this type.</summary>
    Type ServiceType { get; }

    /// <summary>The gate is a service of this type too, at any position.</summary>
    Type LaterServiceType { get; }

    /// <summary>Returns true for the type of the hosted service that runs the web server.</summary>
    bool IsServer(Type? hostedService);

    /// <summary>Creates the app's middleware, unless it exists. The server must have started. A failed call may be repeated.</summary>
    void CreateMiddleware();

    /// <summary>Lets all requests pass. The middleware must exist.</summary>
    void Open();
}
