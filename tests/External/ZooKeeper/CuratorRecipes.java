import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;

/** Uses Curator's lock, election and cache while each server is killed in turn. */
public class CuratorRecipes {
    static final String SERVERS = System.getenv("ZK");
    static final int PATIENCE_SECONDS = 60;

    public static void main(String[] arguments) throws Exception {
        var ann = connect();
        var bob = connect();
        var annsLock = new InterProcessMutex(ann, "/locks/printer");
        var bobsLock = new InterProcessMutex(bob, "/locks/printer");
        annsLock.acquire();

        var moved = new CountDownLatch(1);
        ann.getConnectionStateListenable().addListener((client, state) -> {
            if (state == ConnectionState.RECONNECTED)
                moved.countDown();
        });
        var cached = new CountDownLatch(SERVERS.split(",").length);
        var cache = CuratorCache.build(bob, "/jobs");
        cache.listenable().addListener((type, before, after) -> {
            if (before == null && after.getPath().startsWith("/jobs/"))
                cached.countDown();
        });
        cache.start();

        for (int server = 1; server <= SERVERS.split(",").length; server++) {
            run("ZK_KILL", server);
            ann.create().orSetData().creatingParentsIfNeeded().forPath("/jobs/" + server, "resize".getBytes(StandardCharsets.UTF_8));
            check(!bobsLock.acquire(200, TimeUnit.MILLISECONDS), "the lock has one holder without server " + server);
            run("ZK_CONT", server);
        }
        check(moved.await(PATIENCE_SECONDS, TimeUnit.SECONDS), "the holder has moved to another server");
        check(cached.await(PATIENCE_SECONDS, TimeUnit.SECONDS), "the cache has all new nodes");

        var annsLatch = new LeaderLatch(ann, "/leader");
        var bobsLatch = new LeaderLatch(bob, "/leader");
        annsLatch.start();
        check(annsLatch.await(PATIENCE_SECONDS, TimeUnit.SECONDS), "the first candidate leads");
        bobsLatch.start();
        check(!bobsLatch.await(200, TimeUnit.MILLISECONDS), "the second candidate waits");
        ann.close();
        check(bobsLatch.await(PATIENCE_SECONDS, TimeUnit.SECONDS), "the second candidate leads when the first has gone");
        check(bobsLock.acquire(PATIENCE_SECONDS, TimeUnit.SECONDS), "the lock is free when its holder has gone");
        bob.close();
    }

    static CuratorFramework connect() {
        var client = CuratorFrameworkFactory.newClient(SERVERS, new RetryForever(100));
        client.start();
        return client;
    }

    static void run(String variable, int server) throws Exception {
        var command = System.getenv(variable).replace("{}", Integer.toString(server));
        if (new ProcessBuilder("bash", "-c", command).inheritIO().start().waitFor() != 0)
            throw new IllegalStateException(command + " has failed");
    }

    static void check(boolean holds, String what) {
        if (!holds)
            throw new AssertionError("Expected: " + what);
        System.out.println("Curator: " + what);
    }
}
