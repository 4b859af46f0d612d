<?php
// A Symfony application for `php -S`, with the framework's own ESI renderer, URL signer and listeners.
require '/usr/share/php/Symfony/Component/HttpKernel/autoload.php';

use Symfony\Component\EventDispatcher\EventDispatcher;
use Symfony\Component\HttpFoundation\{Request, RequestStack, Response};
use Symfony\Component\HttpKernel\Controller\{ControllerReference, ControllerResolver};
use Symfony\Component\HttpKernel\EventListener\{FragmentListener, ResponseListener, SurrogateListener};
use Symfony\Component\HttpKernel\Fragment\{EsiFragmentRenderer, FragmentHandler, InlineFragmentRenderer};
use Symfony\Component\HttpKernel\HttpCache\Esi;
use Symfony\Component\HttpKernel\{HttpKernel, UriSigner};

class Pages
{
    public static FragmentHandler $fragments;

    private static function include(string $action, array $attributes = [], array $options = []): string
    {
        if (isset($options['alt'])) {
            $options['alt'] = new ControllerReference("Pages::{$options['alt']}");
        }
        return self::$fragments->render(new ControllerReference("Pages::$action", $attributes), 'esi', $options);
    }

    private static function shared(string $content, int $seconds): Response
    {
        return (new Response($content))->setSharedMaxAge($seconds);
    }

    public function home(): Response
    {
        return self::shared('<main>'.self::include('news', ['topic' => 'tea & cake'], ['comment' => 'the news']).'</main>', 600);
    }

    public function account(): Response
    {
        return self::shared('<main>'.self::include('greeting').'</main>', 600);
    }

    public function degraded(): Response
    {
        return self::shared('<main>'.self::include('broken', [], ['alt' => 'author']).'|'
            .self::include('broken', [], ['ignore_errors' => true]).'</main>', 600);
    }

    public function news(string $topic): Response
    {
        $response = self::shared("$topic #".bin2hex(random_bytes(8)).' '.self::include('author'), 60);
        $response->headers->set('Surrogate-Key', 'news');
        return $response;
    }

    public function author(): Response
    {
        return self::shared('by Ada', 300);
    }

    public function greeting(Request $request): Response
    {
        return new Response('Hello '.$request->cookies->get('user'));
    }

    public function broken(): Response
    {
        return new Response('broken', 500);
    }
}

$esi = new Esi();
$signer = new UriSigner('secret');
$requests = new RequestStack();
$events = new EventDispatcher();
$events->addSubscriber(new FragmentListener($signer));
$events->addSubscriber(new ResponseListener('UTF-8'));
$events->addSubscriber(new SurrogateListener($esi));
$kernel = new HttpKernel($events, new ControllerResolver(), $requests);
$inline = new InlineFragmentRenderer($kernel, $events);
Pages::$fragments = new FragmentHandler($requests, [$inline, new EsiFragmentRenderer($esi, $inline, $signer)], true);

$request = Request::createFromGlobals();
$action = substr($request->getPathInfo(), 1);
if (in_array($action, ['home', 'account', 'degraded'], true)) {
    $request->attributes->set('_controller', "Pages::$action");
}
$kernel->handle($request)->send();
